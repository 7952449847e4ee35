/** Joins the data of shards into that of the undivided search. It runs nothing. */
import type { RaceFinding, Tried } from '../report/races-report.js';
import { groupedBy } from '../../../src/races/judge/paths.js';
import { FIRST_RACES } from '../../../src/races/trials/lookup.js';
import { explains, numbered, reservedIds, takenIds } from '../findings.js';
import type { Saved, Searched } from '../report-of.js';
import { joinedChecks } from '../search/declared-rules.js';
import { type Explored, joinedParticipants } from '../search/tally.js';
import type { Sighting, StoredShard } from './shard-file.js';
import { byTurn } from './turns.js';

export type Shards = readonly [StoredShard, ...StoredShard[]];

/** Every shard has these counts of the whole search. */
const OF_THE_PLAN: readonly (keyof Tried)[] = ['requests', 'pairs', 'limits'];
const MISSING_SHOWN_MAX = 20;

interface Group {
  readonly first: Sighting;
  readonly confirmed: Saved;
  readonly explained: Sighting[];
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0);

/** In the order of an undivided search. Several shards may have played a trial. */
function sightingsIn(shards: Shards): readonly Sighting[] {
  const all = shards.flatMap(({ sightings }) => sightings).sort((a, b) => byTurn(a.turn, b.turn));
  const copies = groupedBy(all, ({ turn, trial }) => `${turn.join()} ${trial}`);
  return [...copies.values()].flatMap((same) => same.find(({ confirmed }) => confirmed !== undefined) ?? same.slice(0, 1));
}

function groupsOf(sightings: readonly Sighting[]): readonly Group[] {
  const groups: Group[] = [];
  for (const sighting of sightings) {
    const { cause, confirmed } = sighting;
    const group = groups.find(({ first }) => explains(first.cause, cause));
    if (group !== undefined) group.explained.push(sighting);
    else if (confirmed !== undefined) groups.push({ first: sighting, confirmed, explained: [] });
  }
  return groups;
}

const renumbered = (id: string, taken: readonly string[]): string => numbered(id.replace(/#\d+$/, ''), taken);

function findingOf({ first, confirmed: { finding }, explained }: Group, earlier: readonly Saved[]): RaceFinding {
  const earlierIds = takenIds(earlier);
  // A third request may be a bystander.
  const requestsMax = first.cause.rule === undefined ? 2 : 1;
  const partners = new Set(explained.flatMap(({ requests }) => (requests.length > requestsMax ? [] : requests)));
  return {
    ...finding,
    id: renumbered(finding.id, earlierIds),
    count: 1 + explained.filter(({ trial }) => trial !== first.trial).length,
    alsoWith: [...partners].filter((name) => !finding.requests.includes(name)),
  };
}

/** The errors of the first round are in the order of the description. */
export function mergedFindings(shards: Shards): readonly Saved[] {
  const names = [...new Set(shards.flatMap(({ requests }) => requests))];
  const merged: (Saved & { readonly place: number })[] = [];
  for (const group of groupsOf(sightingsIn(shards))) {
    const finding = findingOf(group, merged);
    // What waits with the warnings is confirmed last, even if it is shown as an error.
    const hasWaited = group.first.turn[0] !== 0;
    const isEarly = group.first.round <= FIRST_RACES && !hasWaited;
    const { reservedId } = group.confirmed;
    merged.push({
      ...group.confirmed,
      finding,
      reservedId: reservedId && renumbered(reservedId, reservedIds(merged)),
      place: isEarly ? names.indexOf(finding.requests[0] ?? '') : names.length,
    });
  }
  return merged.sort((a, b) => a.place - b.place);
}

function triedIn(shards: Shards): Tried {
  const { kinds: _ofFirst, ...tried } = shards[0].searched.explored.tried;
  for (const name of Object.keys(tried) as (keyof typeof tried)[]) {
    const counts = shards.map(({ searched }) => searched.explored.tried[name]);
    tried[name] = OF_THE_PLAN.includes(name) ? Math.max(...counts) : sum(counts);
  }
  const trialsOf = (kind: string): number => sum(shards.map(({ searched }) => searched.explored.tried.kinds[kind] ?? 0));
  const kinds = shards.flatMap(({ searched }) => Object.keys(searched.explored.tried.kinds));
  return { ...tried, kinds: Object.fromEntries(kinds.map((kind) => [kind, trialsOf(kind)])) };
}

function excusesIn(all: Explored['excuses']): Explored['excuses'] {
  const merged = new Map<string, Explored['excuses'][number]>();
  for (const excuse of all) {
    const { what, trials } = excuse;
    const key = `${trials === undefined} ${what}`;
    merged.set(key, trials === undefined ? excuse : { ...excuse, trials: trials + (merged.get(key)?.trials ?? 0) });
  }
  return [...merged.values()];
}

function exploredIn(shards: Shards): Explored {
  const all = shards.map(({ searched }) => searched.explored);
  const union = (field: 'notTried' | 'notCompared' | 'notes' | 'uncompared'): readonly string[] => [
    ...new Set(all.flatMap((one) => one[field] ?? [])),
  ];
  const caveats = new Map(all.flatMap((one) => one.caveats).map((caveat) => [caveat.id, caveat]));
  const rules = joinedChecks(all.flatMap((one) => one.rules ?? []));
  const requestsLeftOut = Math.min(...all.map((one) => one.requestsLeftOut ?? 0));
  return {
    ...(all.every(({ hasNoEffect }) => hasNoEffect) && { hasNoEffect: true }),
    uncompared: union('uncompared'),
    tried: triedIn(shards),
    ...(requestsLeftOut > 0 && { requestsLeftOut }),
    ...(rules.length > 0 && { rules }),
    participants: joinedParticipants(all.flatMap(({ participants = [] }) => participants)),
    notTried: union('notTried'),
    notCompared: union('notCompared'),
    excuses: excusesIn(all.flatMap(({ excuses }) => excuses)),
    notes: union('notes'),
    caveats: [...caveats.values()],
  };
}

function unfinishedIn(shards: Shards): readonly string[] {
  const [{ of }] = shards;
  const stopped = shards.flatMap(({ index, searched }) => searched.unfinished.map((what) => `in shard ${index}/${of}, ${what}`));
  const missing = Array.from({ length: of }, (_, at) => at + 1).filter((index) => !shards.some((shard) => shard.index === index));
  return [...stopped, ...missing.slice(0, MISSING_SHOWN_MAX).map((index) => `shard ${index}/${of}, because its directory was not given`)];
}

export function mergedSearch(shards: Shards): Searched {
  const [{ searched: first }] = shards;
  const all = shards.map(({ searched }) => searched);
  const isUnmatched = (pattern: string): boolean => all.every(({ unmatched }) => unmatched.some((one) => one.pattern === pattern));
  return {
    ...first,
    ...(all.some(({ failOn }) => failOn !== undefined) && { failOn: 'warning' }),
    explored: exploredIn(shards),
    unfinished: unfinishedIn(shards),
    unmatched: first.unmatched.filter(({ pattern }) => isUnmatched(pattern)),
    wallMs: Math.max(...all.map(({ wallMs }) => wallMs)),
  };
}
