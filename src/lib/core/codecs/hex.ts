const LINE_BYTES = 16

/** Renders bytes as `hexdump -C` does. */
export function renderHexDump(bytes: Buffer): string {
  const lines: string[] = []
  for (let offset = 0; offset < bytes.length; offset += LINE_BYTES) {
    const part = bytes.subarray(offset, offset + LINE_BYTES)
    const pairs = part.toString('hex').replace(/../g, '$& ')
    const columns = `${pairs.slice(0, 24)} ${pairs.slice(24)}`.padEnd(49)
    const text = part.toString('latin1').replace(/[^ -~]/g, '.')
    lines.push(`${offset.toString(16).padStart(8, '0')}  ${columns} |${text}|`)
  }
  return lines.join('\n')
}
