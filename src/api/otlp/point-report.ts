/**
 * The outcome of an OTLP request. Ingest reports on records, but the response counts data points,
 * and a histogram's point has many records. A point counts as rejected if any of them is.
 */
import { WriteReport } from '../common/write-report.ts';

export class PointReport extends WriteReport {
  /** The number of points that have been read, which is also the position of the last one. */
  points = 0;
  /** Whether the first pass is over (metrics-reader.ts). */
  hasStoredTotals = false;
  /** One bit for each position. */
  #isRejected = new Uint8Array(0);

  override reject(...[position, reason, isLogged]: Parameters<WriteReport['reject']>): void {
    const [at, bit] = [position >>> 3, 1 << (position & 7)];
    if (at >= this.#isRejected.length) {
      const grown = new Uint8Array(2 * (at + 1));
      grown.set(this.#isRejected);
      this.#isRejected = grown;
    }
    if (this.#isRejected[at]! & bit) return;
    this.#isRejected[at]! |= bit;
    const text = () => (typeof reason === 'string' ? reason : reason());
    super.reject(
      position,
      this.hasStoredTotals ? () => `only a part was stored: ${text()}` : reason,
      isLogged,
    );
  }

  isRejected(position: number): boolean {
    return ((this.#isRejected[position >>> 3] ?? 0) & (1 << (position & 7))) !== 0;
  }

  /** Replaces the number of stored records by that of points, once all batches are written. */
  finish(): void {
    this.stored = this.points - this.failed - this.skipped;
  }
}
