/** Collects the distinct strings of a column, as long as all of them could be time zones. */

const MAY_BE_ZONE = /^(?:[A-Za-z][\w/()+:\u2212 -]{0,39}|[-+\u2212]?\d{1,2}:\d{2}(?::00)?)$/;
const NAMES_MAX = 600;

export class ZoneCells {
  names: Set<string> | undefined = new Set();

  add(text: string): void {
    if (this.names === undefined || this.names.has(text)) return;
    if (this.names.size < NAMES_MAX && MAY_BE_ZONE.test(text)) this.names.add(text);
    else this.names = undefined;
  }
}
