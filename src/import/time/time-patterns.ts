/** Recognises the cells that may be timestamps or times of day, before they are parsed. */

export const CLOCK =
  /^\d{1,2}(?::\d{2}(?::\d{2}(?:[.,]\d+)?)?|\s?h(?:\s?\d{2}(?:\s?m(?:in)?)?)?|(?=\s?[ap]))(?:\s?[ap]\.?(?:m\.?)?)?(?:\s?(?:Z|UTC|[-+]\d{2}:\d{2}))?$/i;
export const MAYBE_TIME =
  /^(?:\d{1,4}[-/. M]|\d{8}|\p{L}{3}-\d{4}$|\p{L}{2,}\.?,? (?:\p{L}{3,}\.? +)?\d)/u;
