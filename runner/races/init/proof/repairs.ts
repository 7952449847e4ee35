/** Tests start an app in another way than its entry module does. Each repair covers one such difference, and stays only if the simulator shows that it helps. */
import { relative } from 'node:path';
import { builtFileOf } from '../../../../src/node/loader/project-build.js';
import { isDatabase, serversOf } from '../../../init/draft-servers.js';
import { sourcesOfProgram } from '../../../init/project-sources.js';
import { servicePackages } from '../../../init/service-packages.js';
import type { Recording } from '../description.js';
import { ofOtherUser } from '../examples.js';
import type { Mismatch, Proof } from './contract.js';
import { prefixesIn } from './prefixes.js';
import { isProved } from './prove.js';

interface Repair {
  readonly change: Partial<Recording>;
  /** A sentence for the user. */
  readonly note: string;
}

export interface Attempt {
  readonly recording: Recording;
  readonly proof: Proof;
  readonly notes: readonly string[];
}

/** Servers whose clients the app has, and to which no test has connected. */
export function mockedServers({ project, app, peers }: Recording): Recording['mocked'] {
  return serversOf(servicePackages(project, app.path)).filter(
    (server) => !isDatabase(server) && !peers.some(({ maker }) => maker === server.maker),
  );
}

function withMockedServers({ recording, proof }: Attempt): Repair | undefined {
  const mocked = mockedServers(recording);
  if (mocked.length === 0 || (isProved(proof) && proof.unreached.length === 0)) return undefined;
  return {
    change: { mocked },
    note: `No test connected to ${mocked.map(({ maker }) => maker).join(' or ')}, but the app does, so the description adds it.`,
  };
}

function onRows({ recording, proof }: Attempt): Repair | undefined {
  if (isProved(proof) || recording.used[0]?.state.database.maker !== 'postgres') return undefined;
  return { change: { startsOnRows: true }, note: 'The app needs rows when it starts, so the schema has those of the first request.' };
}

function fromBuild({ recording: { app, project }, proof }: Attempt): Repair | undefined {
  const path = isProved(proof) ? undefined : builtFileOf(app.path);
  if (path === undefined) return undefined;
  const note = `The app does not run from its source, so the description starts ${relative(project, path)}. Build it again after each change.`;
  return { change: { app: { ...app, path } }, note };
}

type RepairOf = (attempt: Attempt) => Repair | undefined;

function withPrefixes({ app, project }: Recording): readonly RepairOf[] {
  const sources = [...sourcesOfProgram(app.path, project).values()].map(({ text }) => text);
  return prefixesIn(sources).map((prefix) => ({ recording, proof }) => {
    const unserved = proof.mismatches.filter(({ isUnserved }) => isUnserved === true);
    if (unserved.length <= recording.used.length / 2) return undefined;
    return { change: { prefix }, note: `The entry module serves the routes under ${prefix}, so the requests have that prefix.` };
  });
}

const failuresOf = ({ proof, recording }: Attempt): number =>
  proof.obstacle === undefined ? proof.mismatches.length : recording.used.length + 1;
const isBetter = (one: Attempt, other: Attempt): boolean =>
  (failuresOf(one) - failuresOf(other) || one.proof.unreached.length - other.proof.unreached.length) < 0;

/** @param tryOut writes a description, and sends its requests */
export async function bestAttempt(recorded: Recording, tryOut: (recording: Recording) => Promise<Proof>): Promise<Attempt> {
  const attempt = async (base: Omit<Attempt, 'proof'>, repairs: readonly Repair[]): Promise<Attempt> => {
    const recording = repairs.reduce((one, { change }) => ({ ...one, ...change }), base.recording);
    return { recording, proof: await tryOut(recording), notes: [...base.notes, ...repairs.map(({ note }) => note)] };
  };
  let best = await attempt({ recording: recorded, notes: [] }, []);
  const unhelpful: Repair[] = [];
  const prefixes = withPrefixes(recorded);
  const others = [withMockedServers, onRows, fromBuild];
  // A missing prefix shows only once the app starts, and then hides all else.
  for (const repairOf of best.proof.obstacle === undefined ? [...prefixes, ...others] : [...others, ...prefixes]) {
    const repair = repairOf(best);
    if (repair === undefined) continue;
    let next = await attempt(best, [repair]);
    // One obstacle to the start can hide another.
    if (best.proof.obstacle !== undefined && !isProved(next.proof) && unhelpful.length > 0) {
      const combined = await attempt(best, [...unhelpful, repair]);
      if (isBetter(combined, next)) next = combined;
    }
    if (isBetter(next, best)) best = next;
    else unhelpful.push(repair);
  }
  return withSpares(best, tryOut);
}

/** Replaces each request that does not work with another of its route that does. */
async function withSpares(first: Attempt, tryOut: (recording: Recording) => Promise<Proof>): Promise<Attempt> {
  let { recording, proof } = first;
  const replaced: string[] = [];
  for (let nth = 0; ; nth++) {
    const routes = proof.mismatches.map(({ name }) => name).filter((name) => recording.spares.get(name)?.[nth] !== undefined);
    if (routes.length === 0) break;
    const tried = await tryOut(withSpare(recording, routes, nth));
    const working = routes.filter((route) => tried.obstacle === undefined && tried.mismatches.every(({ name }) => name !== route));
    const isOfWorking = ({ name }: Mismatch): boolean => working.some((route) => name === route || name === ofOtherUser(route));
    recording = withSpare(recording, working, nth);
    proof = { ...proof, mismatches: [...proof.mismatches.filter((one) => !isOfWorking(one)), ...tried.mismatches.filter(isOfWorking)] };
    replaced.push(...working);
  }
  const note = `The first choice for ${replaced.join(', ')} did not work in the simulator, perhaps because its test has mocks. The description has the request of another test.`;
  return { recording, proof, notes: replaced.length === 0 ? first.notes : [...first.notes, note] };
}

function withSpare(recording: Recording, routes: readonly string[], nth: number): Recording {
  const used = recording.used
    .filter(({ name }) => !routes.map(ofOtherUser).includes(name))
    .flatMap((one) => (routes.includes(one.name) ? (recording.spares.get(one.name)?.[nth] ?? one) : one));
  return { ...recording, used };
}
