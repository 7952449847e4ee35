/** Calls that change something elsewhere, as facts. */
import { requestOperationOf } from '../../../core/operations/request-operation.js';
import type { JsonValue } from '../../../simulation-api/sim.js';
import { isReadMethod } from '../../../wire/http.js';
import { type Excuse, type Fact, sourcesOf } from '../../facts.js';
import { groupedBy } from '../../judge/paths.js';
import { isRejected } from '../../judge/statuses.js';
import { partsOf, structured } from '../../sources.js';
import { loginsIn } from '../../tolerances/credentials.js';
import { TOLERANCES } from '../../tolerances/index.js';
import { type Call, contentOfCall, credentialsOf, sourceOfCall } from './calls.js';

const REPLY_LENGTH_MAX = 1_000;

export function factOf(call: Call): Fact {
  const path = partsOf(call.path);
  return [sourceOfCall(call), { path, body: contentOfCall(call) } as JsonValue, { name: Object.values(path) }];
}

interface CallFacts {
  readonly facts: readonly Fact[];
  readonly excuses: readonly Excuse[];
  /** As in `Outcome`. */
  readonly logins: readonly string[];
  readonly spent: readonly string[];
}

function spentIn(calls: readonly Call[]): readonly string[] {
  // Some providers reject a token with status 200.
  const isRefused = ({ status = 0, reply = '' }: Call): boolean =>
    status < 500 && isRejected({ status, body: structured(reply) as JsonValue });
  const repetitions = [...groupedBy(calls, (call) => JSON.stringify([call.peer, call.path, call.body, credentialsOf(call)])).values()];
  return sourcesOf(repetitions.filter((same) => same.some(isRefused) && !same.every(isRefused)).flatMap((same) => same.map(factOf)));
}

export function callFacts(calls: readonly Call[]): CallFacts {
  const writing = calls.filter((call) => !isReadMethod(call.method) && requestOperationOf(call)?.isRead !== true);
  const omitted = TOLERANCES.map((tolerance) => tolerance.omitsCalls?.(writing, calls) ?? []);
  const excuses = writing.map((_call, at) => omitted.map((ofTolerance) => ofTolerance[at]).find((excuse) => excuse !== undefined));
  return {
    facts: writing.filter((_call, at) => excuses[at] === undefined).map(factOf),
    excuses: excuses.filter((excuse) => excuse !== undefined),
    logins: loginsIn(writing, calls),
    spent: spentIn(writing),
  };
}

/** As in `Outcome`. */
export function repliesIn(calls: readonly Call[]): Readonly<Record<string, string>> {
  const textOf = ({ status, reply = '' }: Call): string => JSON.stringify([status, reply.slice(0, REPLY_LENGTH_MAX)]);
  return Object.fromEntries([...groupedBy(calls, ({ peer }) => peer)].map(([peer, own]) => [peer, own.map(textOf).sort().join('\n')]));
}
