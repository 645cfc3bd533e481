declare module 'snappyjs/snappy_compressor.js' {
  export class SnappyCompressor {
    constructor(data: Uint8Array)
    maxCompressedLength(): number
    /** @returns the number of bytes written */
    compressToBuffer(target: Uint8Array): number
  }
}
