/** Turns faults and moments into the few lines that tell a run, for the terminal and the page. */
import type { Micros, NodeId } from '../../src/core/ports.js';
import { roughly } from '../../src/core/trace.js';
import type { FaultEpisode, Happenings, Moment } from './overview.js';

export interface TimelineLine {
  readonly kind: Moment['kind'] | 'fault';
  readonly event: number;
  readonly atMicros: Micros;
  readonly text: string;
  /** The id, if its kind is `fault`. */
  readonly fault?: string;
}

/** Steps of one host's recovery share a line if they follow its first one within this time. */
const JOINED_MICROS: Micros = 1_000_000;
const JOINED_MAX = 4;
const HOSTS_MAX = 8;

/** `n1 to n5, c2, db`: three or more hosts with consecutive numbers become a range. */
export function hostsText(hosts: readonly NodeId[]): string {
  const parts = hosts.map((host) => {
    const [, stem = host, digits = ''] = /^(.*?)(0|[1-9]\d{0,8})$/.exec(host) ?? [];
    return { host, stem, number: digits === '' ? Number.NaN : Number(digits) };
  });
  const stems = [...new Set(parts.map(({ stem }) => stem))];
  const ranges: (typeof parts)[] = [];
  for (const part of parts.toSorted((a, b) => stems.indexOf(a.stem) - stems.indexOf(b.stem) || a.number - b.number || 0)) {
    const last = ranges.at(-1)?.at(-1);
    if (last?.stem === part.stem && last.number + 1 === part.number) ranges.at(-1)?.push(part);
    else ranges.push([part]);
  }
  const texts = ranges.flatMap((range) =>
    range.length < 3 ? range.map(({ host }) => host) : `${range[0]?.host} to ${range.at(-1)?.host}`,
  );
  return [...texts.slice(0, HOSTS_MAX), ...(texts.length > HOSTS_MAX ? ['and more'] : [])].join(', ');
}

export function episodeText({ id, hosts, fromMicros, toMicros }: FaultEpisode): string {
  const target = hosts.length === 0 ? '' : ` on ${hostsText(hosts)}`;
  return `fault ${id}${target}${toMicros > fromMicros ? ` for ${roughly(toMicros - fromMicros)}` : ''}`;
}

/** Without the faults that never fired. */
export function timelineOf({ faults, moments }: Happenings): readonly TimelineLine[] {
  const episodes = faults
    .filter(({ fired }) => fired)
    .map(
      (fault): TimelineLine => ({
        kind: 'fault',
        event: fault.event,
        atMicros: fault.fromMicros,
        text: episodeText(fault),
        fault: fault.id,
      }),
    );
  // A simulation has nothing to read back, so its last phases take no time.
  const phases = moments.filter(({ kind }) => kind === 'phase');
  const empty = phases.filter((phase, at) => phases[at + 1]?.atMicros === phase.atMicros);
  return [...episodes, ...joined(moments.filter((moment) => !empty.includes(moment))).map(lineOf)].toSorted((a, b) => a.event - b.event);
}

type Group = [Moment, ...Moment[]];

function joined(moments: readonly Moment[]): readonly Group[] {
  const groups: Group[] = [];
  const latest = new Map<NodeId, Group>();
  for (const moment of moments) {
    const group = latest.get(moment.host);
    if (group !== undefined && continues(group[0], moment)) group.push(moment);
    else {
      const begun: Group = [moment];
      groups.push(begun);
      latest.set(moment.host, begun);
    }
  }
  return groups;
}

function continues(first: Moment, next: Moment): boolean {
  if (next.atMicros - first.atMicros > JOINED_MICROS) return false;
  if (next.kind === 'takeover') return first.kind === 'takeover';
  return next.kind === 'recovery' && (first.kind === 'restart' || first.kind === 'recovery');
}

function lineOf(group: Group): TimelineLine {
  const [{ kind, event, atMicros, host }] = group;
  const shown = group.slice(0, kind === 'takeover' ? 2 : JOINED_MAX).map(({ words }) => words);
  const more = group.length > shown.length ? [`and ${group.length - shown.length} more`] : [];
  return { kind, event, atMicros, text: `${host} ${[...shown, ...more].join('; ')}`.trimStart() };
}

/**
 * About `wanted` lines, in their order. The kinds of line take turns, and each fault id counts as a kind, so that a hundred kills do not hide
 * the only partition. To show one line of each kind, there may be up to twice as many.
 */
export function shortened(lines: readonly TimelineLine[], wanted: number): readonly TimelineLine[] {
  const seen = new Map<string, number>();
  const turns = lines.map((line) => {
    const kind = line.fault ?? line.kind;
    const turn = line.kind === 'phase' ? 0 : (seen.get(kind) ?? 0) + 1;
    seen.set(kind, turn);
    return { line, turn };
  });
  const firsts = turns.filter(({ turn }) => turn <= 1).length;
  const kept = turns.toSorted((a, b) => a.turn - b.turn).slice(0, Math.min(Math.max(wanted, firsts), 2 * wanted));
  return kept.map(({ line }) => line).toSorted((a, b) => a.event - b.event);
}
