// The characters that word processors and web pages put in place of quotes and dashes.
export const OPENING_QUOTE = /^[“”„‘’‚«»]/
export const CLOSING_QUOTE = /[“”‘’«»]$/
export const withoutTypographicQuotes = (text: string) => text.replace(/[“”„‘’‚«»]/g, '')

/**
 * One or two dashes at the start of a word, of which at least one is typographic: U+2010 to U+2015
 * (hyphens, en and em dashes), or U+2212 (minus). An ordinary `-` can precede or follow it.
 */
export const TYPOGRAPHIC_DASH = /^-?[‐-―−][-‐-―−]?/
/** The hint for a word that matches TYPOGRAPHIC_DASH. */
export const ASCII_DASH_HINT = 'a flag must begin with - or --, not with a typographic dash'
