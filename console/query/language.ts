/** The SQL tokenizer for syntax highlighting in the editor. */
import { StreamLanguage, type StringStream } from '@codemirror/language';

const KEYWORDS = new Set(
  `all analyze and any array as asc between by case cast cross current_date current_time
  current_timestamp databases desc describe distinct else end escape except exists explain false
  fetch following from full functions group grouping having in inner intersect interval into is
  join last lateral left like limit measures natural not null nulls offset on only or order
  ordinality outer over partition preceding queries range recursive right rollup rows select
  sets show tables then tiles to true try_cast unbounded union unload unnest using values when
  where with`.split(/\s+/),
);

/** Tracks whether the tokenizer is inside a block comment. */
interface State {
  inComment: boolean;
}

export const sqlLanguage = StreamLanguage.define<State>({
  name: 'timestream-sql',
  startState: () => ({ inComment: false }),
  languageData: {
    commentTokens: { line: '--', block: { open: '/*', close: '*/' } },
    closeBrackets: { brackets: ['(', '[', "'", '"'] },
  },
  token(stream, state) {
    if (state.inComment || stream.match('/*')) {
      state.inComment = !stream.match(/.*?\*\//);
      if (state.inComment) stream.skipToEnd();
      return 'comment';
    }
    return tokenOf(stream);
  },
});

function tokenOf(stream: StringStream): string | null {
  if (stream.eatSpace()) return null;
  if (stream.match(/--.*/)) return 'comment';
  if (stream.match(/'(?:[^']|'')*'?/)) return 'string';
  if (stream.match(/"(?:[^"]|"")*"?/)) return 'variableName';
  if (stream.match(/\$__\w+|@[A-Za-z_]\w*/)) return 'variableName.special';
  if (stream.match(/(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?[a-z]*/i)) return 'number';
  const word = stream.match(/[A-Za-z_][\w@:]*/) as RegExpMatchArray | null;
  if (word === null) {
    stream.next();
    return null;
  }
  if (KEYWORDS.has(word[0].toLowerCase())) return 'keyword';
  return stream.match(/\s*\(/, false) ? 'variableName.function' : 'variableName';
}
