/**
 * The commands and topics of the first version, with their aliases. No plugin ever had these names,
 * and programs such as nats-top and nats-pub in PATH are not meant as plugins. Do not add newer
 * commands.
 */
const FIRST =
  /^(a|account|audit|auth|bench|c|completion|con|consumer|context|counter|ctr|ctx|e|err|error|errors|event|events|help|kv|lat|latency|lint|micro|ms|obj|object|obs|plugins|pub|publish|reply|req|request|rtt|s|schema|server|service|srv|st|str|stream|sub|subscribe|sys|system|top|trace|traffic)$/

/** Whether a command is newer than plugins, so that a plugin may have its name. */
export const mayHidePlugin = (command: string): boolean => !FIRST.test(command)
