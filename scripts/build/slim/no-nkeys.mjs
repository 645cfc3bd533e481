// Replaces the copy of nkeys that nats.js exports.
export const nkeys = undefined
