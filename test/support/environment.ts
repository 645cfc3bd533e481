// What the tests depend on besides the code. Workers, servers and commands inherit it.

/** Variables that would change what the program or a server does. */
const REMOVED = /^(NATS_(?!PROGRAM$|SERVER_(BIN|CACHE|RELEASES)$)|LC_|LANG|GO(MEMLIMIT|GC)$)/

export function setEnvironment(): void {
  for (const name of Object.keys(process.env)) if (REMOVED.test(name)) delete process.env[name]
  process.env.TZ = 'UTC'
  // Shells print their errors in the language of the user, and a warning if it is not installed.
  process.env.LC_ALL = process.platform === 'darwin' ? 'en_US.UTF-8' : 'C.UTF-8'
  // Servers report their cores, and many of them run at a time.
  process.env.GOMAXPROCS = '2'
  process.umask(0o022)
}
