/** The operations of a workload, each with what the system did for it. */
import type { NodeId } from '../../src/core/ports.js';
import { fieldOf, type Happening, type Happenings } from './happenings.js';
import { partsOf } from './in-flight.js';

export interface Operation {
  readonly call: Happening;
  /** Undefined if the run has ended before. */
  readonly result: Happening | undefined;
  /** The node that the client has chosen. */
  readonly node: NodeId;
  /** Where it begins in the history, unless it is not part of that. */
  readonly position: number | undefined;
  /** The number that it writes, if that is all of its input. */
  readonly value: number | undefined;
}

export function operationsOf({ all }: Happenings): readonly Operation[] {
  const ofType = (type: string): readonly Happening[] => all.filter((one) => one.event.body.type === type && one.index === one.event.index);
  const results = new Map(ofType('workload.result').map((one) => [fieldOf(one.event, 'id'), one]));
  return ofType('workload.call').map((call) => {
    const result = results.get(fieldOf(call.event, 'id'));
    const [position, value] = [call.event.meaning?.operation, result?.event.meaning?.links[0]].map((text) =>
      text === undefined ? undefined : Number(text),
    );
    return { call, result, node: String(fieldOf(call.event, 'to')), position, value };
  });
}

/** The requests, statements, messages and errors of its client, and all that happens on their behalf. A client runs one operation at a time. */
export function workOf({ call, result }: Operation, happenings: Happenings): readonly Happening[] {
  const { all, trace } = happenings;
  const end = result?.index ?? trace.length;
  const requests = trace.slice(call.index, end).flatMap((event) => (event.node === call.host && happenings.handledOf(event)) || []);
  const direct = all.filter(
    ({ index, kind, host, peer }) =>
      index > call.index &&
      index < end &&
      (kind === 'access' ? peer === call.host : (kind === 'message' || kind === 'error') && host === call.host),
  );
  const parts = requests.flatMap((request) => partsOf(request, all)).filter(({ kind }) => kind !== 'response');
  return [...new Set([...requests, ...direct, ...parts])].sort((a, b) => a.index - b.index);
}
