/** Shows on a terminal that a statement is still running, until its first rows arrive. */
const FIRST_SECONDS = 2;
const CLEAR_LINE = '\r\u001b[K';

interface Terminal {
  readonly isTTY?: boolean;
  write(text: string): unknown;
}

export class WaitingLine {
  readonly #terminal: Terminal;
  readonly #timer: NodeJS.Timeout | undefined;
  #seconds = 0;

  constructor(terminal: Terminal = process.stderr) {
    this.#terminal = terminal;
    if (terminal.isTTY) this.#timer = setInterval(() => this.#tick(), 1000).unref();
  }

  /** Removes the line. */
  end(): void {
    clearInterval(this.#timer);
    if (this.#seconds >= FIRST_SECONDS) this.#terminal.write(CLEAR_LINE);
    this.#seconds = 0;
  }

  #tick(): void {
    this.#seconds++;
    if (this.#seconds < FIRST_SECONDS) return;
    this.#terminal.write(`${CLEAR_LINE}running for ${this.#seconds} s; Ctrl+C stops it`);
  }
}
