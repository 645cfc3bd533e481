/** The servers that are neither stopped nor frozen, by their ports. */
export const runningServers = new Map<number, {httpUrl?: string}>()
