// hdr-histogram-js works without WebAssembly too.
exports.WasmHistogram = class {}
exports.initWebAssembly = exports.initWebAssemblySync = () => {
  throw new Error('histograms are not counted in WebAssembly')
}
