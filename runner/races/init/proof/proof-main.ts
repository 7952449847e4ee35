/** A process of `init`, in the project: starts the app of a description in the simulator, and sends each request once. */
import { once } from 'node:events';
import { maskedData } from '../../../../reports/credentials.js';
import type { Caveat } from '../../../../src/core/run.js';
import { messageOf } from '../../../../src/core/values.js';
import type { RequestFacts } from '../../../../src/races/observation.js';
import { Lane } from '../../running/lane.js';
import { Runs } from '../../running/runs.js';
import { Threads } from '../../running/threads.js';
import { surveyOf } from '../../study/basics.js';
import { Studying } from '../../study/studying.js';
import { openProject } from '../../../cases/project.js';
import type { Expected, Mismatch, Proof, ProofOrder } from './contract.js';
import { differenceOf, isUnreached, isUnserved, remedyOf } from './mismatch.js';

const OUTPUT_LINES_MAX = 3;
/** The stack and the fields of an error follow its message. */
const DETAIL = /^(?:[\s}]|$)/;

async function mismatchOf(studying: Studying, request: RequestFacts, expected: Expected): Promise<Mismatch | undefined> {
  const { name } = request;
  try {
    const warm = await studying.alone(request);
    if (differenceOf(expected, warm.result) === undefined) return undefined;
    // An earlier request may have left something in the app's memory.
    const { result, run, output } = isUnserved(warm.result) ? warm : await studying.alone(request, { isCold: true });
    const difference = differenceOf(expected, result);
    if (difference === undefined) return undefined;
    const printed = result.status >= 500 || result.status === 0 ? output.filter((line) => !DETAIL.test(line)).slice(-OUTPUT_LINES_MAX) : [];
    return {
      name,
      reason: [difference, ...printed.map((line) => `| ${line}`)].join('\n'),
      remedy: remedyOf(result, run?.caveats ?? []),
      isUnserved: isUnserved(result),
    };
  } catch (error) {
    return { name, reason: messageOf(error), remedy: "Correct that, or remove the request from 'requests' and 'data'." };
  }
}

async function sendAll(threads: Threads, expected: readonly Expected[]): Promise<Proof> {
  const caveats: Caveat[] = [];
  const runs = new Runs({
    seed: 0,
    isOver: () => false,
    async execute(order, onBegin) {
      const recorded = await threads.execute(order, onBegin);
      caveats.push(...(recorded.run.caveats ?? []));
      return recorded;
    },
  });
  const lane = new Lane(runs);
  const { idle, habits } = await surveyOf(lane, []);
  const sending = expected.map((one) => {
    const request = idle.survey.requests.find(({ name }) => name === one.name) as RequestFacts;
    // A job may poll with the statement by which a request writes.
    return mismatchOf(new Studying(lane, { ...habits, data: request.data, shared: habits.background }), request, one);
  });
  const mismatches = (await Promise.all(sending)).filter((one) => one !== undefined);
  await lane.rest();
  return { mismatches, unreached: [...new Set(caveats.filter(isUnreached).map(({ text }) => text))] };
}

async function prove({ file, expected }: ProofOrder): Promise<Proof> {
  const project = await openProject([file]);
  const ending = new AbortController();
  process.once('disconnect', () => ending.abort());
  const threads = new Threads({ ...project.workers, workers: 1, signal: ending.signal });
  try {
    return await sendAll(threads, expected);
  } finally {
    ending.abort();
    await threads.end();
  }
}

const [order] = (await once(process, 'message')) as [ProofOrder];
const proof = await prove(order).catch((error: unknown): Proof => ({ obstacle: messageOf(error), mismatches: [], unreached: [] }));
process.send?.(maskedData(proof), () => process.exit());
