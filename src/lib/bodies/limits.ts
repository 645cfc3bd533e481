export const MAX_DEPTH = 500
export const MAX_VALUES = 5_000_000
