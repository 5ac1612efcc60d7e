/** Tells the names that clearly denote the time of a row from those of any other date. */

const TIME_OF_ROW =
  /^(?:_?time|timestamp|ts|date[ _/-]?time|zeit(?:stempel|punkt)?|datum\/(?:uhr)?zeit|(?:event|measure|sample|log|local|mess)[ _-]?(?:time|zeit))$/i;
/** A suffix after a column name: a unit or a time zone. */
const BEHIND_NAME = /\s*(?:[([,].*|[ _](?:utc|gmt|local)\b.*)$/i;

export function withoutSuffix(name: string): string {
  return name.replace(BEHIND_NAME, '') || name;
}

/** A column such as `installed` may be the time of a row, but may as well describe a device. */
export function namesTimeOfRow(name: string): boolean {
  return TIME_OF_ROW.test(withoutSuffix(name));
}

/**
 * Appends advice to an error that a table would not have caused without its time column, if that
 * column may just as well be a date in a list, such as `installed`.
 */
export function withListAdvice(message: string, timeName: string | undefined): string {
  if (timeName === undefined || namesTimeOfRow(timeName)) return message;
  const advice = 'If the table is a list, create it with lookup = true';
  return `${message.replace(/\.$/, '')}. '${timeName}' is the time column. ${advice}`;
}
