/** Shows the labels that tell the alerts of one rule apart. */
export type LabelList = readonly (readonly [name: string, value: string])[];

export function Labels({ labels }: { labels: LabelList }) {
  return (
    <span class="labels">
      {labels.map(([name, value]) => (
        <span key={name}>
          <span class="hint">{name}</span> {value}{' '}
        </span>
      ))}
    </span>
  );
}
