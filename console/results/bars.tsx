/** A bar chart with one row per group and one bar per numeric column. */
import { countText } from '../texts.ts';
import type { BarData } from './bar-data.ts';
import { unitOf, valueText } from './units.ts';

export function Bars({ data: { names, bars, more } }: { data: BarData }) {
  const sizes = names.map((_, at) =>
    Math.max(...bars.map(({ values }) => Math.abs(values[at] ?? 0) || 0)),
  );
  return (
    <figure class="chart groups">
      <table>
        <thead>
          <tr>
            <td />
            {names.map((name, at) => (
              <th key={at} scope="col" colSpan={2}>
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {bars.map(({ label, values }) => (
            <tr key={label}>
              <th scope="row" title={label}>
                {label}
              </th>
              {values.map((value, at) => (
                <Value
                  key={at}
                  value={value}
                  at={at}
                  size={sizes[at] ?? 0}
                  name={names[at] ?? ''}
                />
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {more > 0 && <p class="hint">and {countText(more)} more with smaller values</p>}
    </figure>
  );
}

interface ValueProps {
  readonly value: number;
  readonly size: number;
  readonly name: string;
  /** The index of the column, which determines its colour. */
  readonly at: number;
}

function Value({ value, size, name, at }: ValueProps) {
  const share = size === 0 || Number.isNaN(value) ? 0 : Math.abs(value) / size;
  return (
    <>
      <td class="number">{Number.isNaN(value) ? 'NULL' : valueText(value, unitOf(name))}</td>
      <td class={`group-bar colour-${at} ${value < 0 ? 'negative' : ''}`}>
        <div style={{ width: `${share * 100}%` }} />
      </td>
    </>
  );
}
