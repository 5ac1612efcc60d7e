/** `tessera backup list`: the timelines of a backup, and the times that can be restored. */
import { bytesOfChain, candidatesAt } from '../../backup/api.ts';
import {
  describeTimeline,
  incompleteSpans,
  isoTime,
  type OpenBackup,
} from '../../server/backup/open-backup.ts';
import type { BackupFlags } from '../flags.ts';
import { aligned, sizeText } from '../inspect/text.ts';
import { writeOut } from '../write-out.ts';
import { readBackup } from './open.ts';

/** A span of time without a gap. This is also a line of `--json`. */
interface Span {
  readonly timeline: string;
  readonly parent: string | undefined;
  readonly origin: string;
  readonly from: string;
  readonly until: string;
  readonly verified: string | undefined;
  /** The same as `verified`, under the name that version 0.3.0 used. */
  readonly proved: string | undefined;
  /** Without the objects, which all timelines share. */
  readonly bytes: number;
  readonly chain: string;
  /** The parts of it in which restore points lack a file. */
  readonly incomplete: readonly {
    readonly from: string;
    readonly until: string;
    readonly reason: string;
  }[];
}

const HEADINGS = ['timeline', 'restorable from', 'last change', 'last verified', 'size', 'origin'];

export async function listBackups(target: string, flags: BackupFlags): Promise<void> {
  await readBackup(target, flags, async (backup) => {
    const spans = await spansOf(backup);
    if (flags.json)
      return await writeOut(spans.map((span) => `${JSON.stringify(span)}\n`).join(''));
    const rows = spans.map(({ timeline, from, until, verified = '', bytes, origin }) => {
      return [timeline, from, until, verified, sizeText(bytes), origin];
    });
    const { objects, keyring } = backup.repository;
    const total = sizeText(await objects.bytesOf(''));
    const ids = candidatesAt(backup.timelines, Number.POSITIVE_INFINITY).map(
      (one) => one.timeline.id,
    );
    const lines = [
      ...aligned([HEADINGS, ...rows]),
      ...spans.flatMap(({ timeline, incomplete }) =>
        incomplete.map(
          ({ from, until, reason }) =>
            `incomplete: ${timeline} from ${from} to ${until}, as ${reason}`,
        ),
      ),
      `with all objects: ${total}, ${keyring === undefined ? 'not encrypted' : 'encrypted'}`,
      ids.length === 1
        ? `a restore uses the timeline ${ids[0]}`
        : `a restore needs --timeline, as these have diverged: ${ids.join(', ')}`,
    ];
    await writeOut(`${lines.join('\n')}\n`);
  });
}

async function spansOf(backup: OpenBackup): Promise<readonly Span[]> {
  const { repository, timelines } = backup;
  const incomplete = await incompleteSpans(backup);
  const spans: Span[] = [];
  for (const timeline of timelines) {
    for (const { name, fromMs, untilMs, verifiedMs } of timeline.chains) {
      const verified = verifiedMs === undefined ? undefined : isoTime(verifiedMs);
      spans.push({
        timeline: timeline.id,
        parent: timeline.origin?.ancestors.at(-1)?.timeline,
        origin: describeTimeline(timeline),
        from: isoTime(fromMs),
        until: isoTime(untilMs),
        verified,
        proved: verified,
        bytes: await bytesOfChain(repository.objects, name),
        chain: name,
        incomplete: incomplete
          .filter(({ chain }) => chain === name)
          .map((part) => ({
            from: isoTime(part.fromMs),
            until: isoTime(Math.min(part.untilMs, untilMs)),
            reason: part.reason,
          })),
      });
    }
  }
  return spans.sort((a, b) => (a.from < b.from ? -1 : 1));
}
