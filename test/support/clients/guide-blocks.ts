/** Extracts the commands of a document from its `sh` and `console` blocks and command tables. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface GuideBlock {
  readonly line: number;
  /** What a person would paste, without prompts and output. */
  readonly script: string;
}

const FENCE = /^ *```(\w*)$/;
/** The first cell of a row that is a command. */
const TABLE_ROW = /^\| `((?:npm|npx) [^`]+)` \|/;

export function guideBlocks(path: string): readonly GuideBlock[] {
  const blocks: GuideBlock[] = [];
  let open: { kind: string; line: number; lines: string[] } | undefined;
  for (const [at, text] of readFileSync(path, 'utf8').split('\n').entries()) {
    const kind = FENCE.exec(text)?.[1];
    const row = TABLE_ROW.exec(text)?.[1];
    if (kind === undefined) {
      if (open) open.lines.push(text);
      else if (row !== undefined) blocks.push({ line: at + 1, script: row });
    } else if (open === undefined) {
      open = { kind, line: at + 1, lines: [] };
    } else {
      // Blocks within a list are indented.
      const margin = text.length - text.trimStart().length;
      const lines = open.lines.map((line) => line.slice(margin));
      const script = open.kind === 'console' ? typedIn(lines) : lines.join('\n');
      if (['sh', 'console'].includes(open.kind)) blocks.push({ line: open.line, script });
      open = undefined;
    }
  }
  return blocks;
}

/** The only code block of a document that contains the text, in any language. */
export function codeBlockWith(path: string, text: string): string {
  const found = codeBlocks(path).filter(({ code }) => code.includes(text));
  const [block] = found;
  if (block === undefined || found.length > 1) {
    throw new Error(`${path} has ${found.length} code blocks with "${text}"`);
  }
  return block.code;
}

/** All code blocks of a document, whose path is relative to the root of the repository. */
export function codeBlocks(path: string): readonly { language: string; code: string }[] {
  const markdown = readFileSync(join(import.meta.dirname, '..', '..', '..', path), 'utf8');
  const blocks = [...markdown.matchAll(/^ *```(\w*)\n([\s\S]*?)^ *```$/gm)];
  return blocks.map(([, language = '', code = '']) => ({ language, code }));
}

/** The text after each prompt, including continuation lines of a quoted argument. */
function typedIn(lines: readonly string[]): string {
  const typed: string[] = [];
  let isQuoted = false;
  for (const line of lines) {
    if (!isQuoted && !line.startsWith('$ ')) continue;
    typed.push(isQuoted ? line : line.slice(2));
    if (line.split('"').length % 2 === 0) isQuoted = !isQuoted;
  }
  return typed.join('\n');
}
