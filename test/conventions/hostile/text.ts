/** Hostile characters that names may contain: C1 controls and direction marks. */
export const SLY = 'pwned\u009b31m\u202e\u2066\u200f'
/**
 * Hostile text for all other places: a window title, clearing the screen, backspace, DEL, a line
 * separator.
 */
export const EVIL = `${SLY}\u001b]0;x\u0007\u001b[2J\u0008\u007f\u2028`
export const STREAM = `S${SLY}`
export const CONSUMER = `C${SLY}`
export const KEY = `k${SLY}`
export const OBJECT = `o${EVIL}`

export const OPERATOR = `O${SLY}`
export const ACCOUNT = `A${SLY}`
export const USER = `U${SLY}`
export const STORE = `.local/share/nats/nsc/stores/${OPERATOR}`
