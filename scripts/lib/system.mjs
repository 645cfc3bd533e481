/** The names that nats-server and the Go client use in their releases. */
export const SYSTEM = {win32: 'windows'}[process.platform] ?? process.platform
const ARCHITECTURE = {x64: 'amd64'}[process.arch] ?? process.arch
export const IS_MUSL = SYSTEM === 'linux' && !process.report.getReport().header.glibcVersionRuntime

/** The end of the name of the archive for this machine, such as `linux-amd64`. */
export const TARGET = `${SYSTEM}-${ARCHITECTURE}${IS_MUSL ? '-musl' : ''}`
export const PROGRAM = SYSTEM === 'windows' ? 'nats.exe' : 'nats'
