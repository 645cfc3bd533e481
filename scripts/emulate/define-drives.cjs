// Runs in Bun under Wine. Without these names for the drives, Bun cannot read its current folder.
const {dlopen} = require('bun:ffi')

const RAW_TARGET_PATH = 1
const toWide = (text) => Buffer.from(`${text}\0`, 'utf16le')
const {symbols} = dlopen('kernel32.dll', {
  DefineDosDeviceW: {args: ['u32', 'ptr', 'ptr'], returns: 'i32'},
})
for (const drive of ['W:', 'Z:']) {
  symbols.DefineDosDeviceW(RAW_TARGET_PATH, toWide(drive), toWide(`\\??\\${drive}`))
}
