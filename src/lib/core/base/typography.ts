// The characters that word processors and web pages put in place of quotes and dashes.
export const OPENING_QUOTE = /^[“”„‘’‚«»]/
export const CLOSING_QUOTE = /[“”‘’«»]$/
export const withoutQuotes = (text: string) => text.replace(/[“”„‘’‚«»]/g, '')

export const TYPOGRAPHIC_DASH = /^-?[‐-―−][-‐-―−]?/
export const ASCII_DASH = 'a flag must begin with - or --, not with a typographic dash'
