/** InfluxDB line protocol, for the server's endpoints and for imports. */
export {
  BACKSLASH,
  isEnd,
  MEASUREMENT_DIMENSION,
  NEWLINE,
  QUOTE,
  RETURN,
  TAB,
  unescapeName,
  unescapeString,
  unescapeTag,
} from './syntax.ts';
export { LineTokenizer } from './tokenizer.ts';
