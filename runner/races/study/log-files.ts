/** Makes the runs that tell logs from data among the files that the app only appends to. */
import { isAppendOnly, sourcesOf } from '../../../src/races/facts.js';
import type { Comparer } from '../../../src/races/judge/comparer.js';
import { unique } from '../../../src/races/judge/paths.js';
import type { Rules } from '../../../src/races/judge/rules.js';
import { fileSource } from '../../../src/races/sources.js';
import { roleOf } from '../../../src/races/tolerances/logs.js';
import { serialOf } from '../../../src/races/trial.js';
import type { Alone, Studying } from './studying.js';

export async function rolesOfFiles(
  studying: Studying,
  requests: readonly Alone[],
  plain: Comparer,
): Promise<Pick<Rules, 'dataFiles' | 'records'>> {
  const appending = requests.filter(({ state, steps }) => state.some(isAppendOnly) && steps.some(({ kind }) => kind === 'disk'));
  if (appending.length === 0) return {};
  const { state: base } = await studying.serial([]);
  const writtenBy = ({ steps }: Alone): readonly string[] =>
    steps.filter(({ kind }) => kind === 'disk').map(({ object }) => fileSource(`/${object}`));
  const ofReads = appending.filter(({ request }) => studying.habits.reads.includes(request.name)).flatMap(writtenBy);

  const data: string[] = [];
  const entries: string[] = [];
  for (const one of appending) {
    const files = one.state.filter((fact) => isAppendOnly(fact) && writtenBy(one).includes(fact[0]) && !ofReads.includes(fact[0]));
    if (files.length === 0) continue;
    const alone = serialOf([one.request.name]);
    const restarted = (await studying.run({ ...alone, restartAfter: 1 })).observation?.state ?? [];
    const { state } = await studying.alone(one.request);
    const isAllItDoes = plain.differing(base, state).length === 0 && !one.result.messages.some(({ isStep }) => isStep);
    const evidence = { before: base, later: [...restarted, ...requests.flatMap((other) => other.state)], isAllItDoes };
    data.push(...sourcesOf(files.filter((file) => roleOf(file, evidence) === 'data')));
    entries.push(...sourcesOf(files.filter((file) => roleOf(file, evidence) === 'record')));
  }
  const records = unique(entries).filter((source) => !data.includes(source));
  return {
    dataFiles: unique([...data, ...entries]),
    records: records.map((path) => ({ path, why: 'the app only appends to it, beside its work' })),
  };
}
