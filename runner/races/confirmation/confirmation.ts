/** `races --confirm`: for each race between requests, a script that repeats it on the user's real server. */
import { dirname } from 'node:path';
import { pathWord, shellCommand } from '../../../reports/shell-command.js';
import { printable } from '../../../reports/text.js';
import { MONGODB } from '../../../src/servers/mongodb/protocol.js';
import { ANY, joined } from '../../../src/races/access.js';
import type { ExportedData } from '../../../src/races/exported-trial.js';
import { factsIn, type Fact, sourcesOf } from '../../../src/races/facts.js';
import type { Plan } from '../../../src/races/plan.js';
import { caseOf, planOf } from '../../../src/races/scenario.js';
import { isToStore, storeKindNamed, storeKindOf } from '../../../src/races/stores/lookup.js';
import { inTurn } from '../../../src/races/trial.js';
import { ignoreInGit } from '../../files/git-ignore.js';
import { writeResult } from '../../files/write-whole.js';
import type { Found } from '../findings.js';
import type { Order, Recorded } from '../running/order.js';
import { type Cell, type Race, scriptOf } from './script.js';
import { refuseForeign } from '../../files/foreign-files.js';

type Execute = (order: Order) => Promise<Recorded>;
type Refusal = string;

const quotedName = (name: string): string => `"${name.replaceAll('"', '""')}"`;

/** Those of the finding that are in the database. A table alone stands for its number of rows. */
export function cellsIn(paths: readonly string[], sources: readonly string[], product: ExportedData['product']): readonly Cell[] {
  const stored = sources.filter((source) => storeKindOf(source)?.prefix === storeKindNamed(product)?.prefix);
  return paths.flatMap((path) => {
    const source = stored.findLast((one) => path === one || path.startsWith(`${one}.`));
    if (source === undefined) return [];
    const table = product === MONGODB ? source.replace(/^\S+ /, '') : source.split('/').map(quotedName).join('.');
    return [{ name: path, table, field: path.slice(source.length).replace(/\[.*/s, '').split('.').slice(1) }];
  });
}

const contentOf = (facts: readonly Fact[], source: string): string =>
  factsIn(facts, source)
    .map(([, value]) => JSON.stringify(value))
    .sort()
    .join();

/** For each request of the trial, the tables that it changes when it is sent alone. */
async function changedAlone(
  { trial, habits }: Plan,
  seed: number,
  product: ExportedData['product'],
  execute: Execute,
): Promise<Race['changes']> {
  const byName = new Map<string, readonly string[]>();
  for (const name of new Set(trial.sent.map((one) => one.name))) {
    const alone = { ...inTurn([{ name }], trial.before), readsBeforeLast: true };
    // The GETs that show the state may write too.
    const { observation } = await execute({ run: caseOf({ trial: alone, habits: { ...habits, reads: [] } }, seed) });
    const { state = [], previous = state, results = [] } = observation ?? {};
    // A job may change other tables meanwhile.
    const { writes } = joined(results.flatMap(({ messages }) => messages));
    const written = sourcesOf([...previous, ...state]).filter((source) => writes.has(source) || writes.has(ANY));
    const changed = written.filter((source) => contentOf(previous, source) !== contentOf(state, source));
    byName.set(
      name,
      cellsIn(changed, changed, product).map(({ table }) => table),
    );
  }
  return trial.sent.map(({ name }) => byName.get(name) ?? []);
}

async function textOf({ finding, recorded, cause }: Found, execute: Execute): Promise<{ readonly script: string } | Refusal> {
  const { trial, habits } = planOf(recorded.run.case.workload);
  if (trial.kind !== 'concurrent') return 'it is no race between requests';
  if (cause.rule !== undefined) return 'a script cannot check a declared rule';
  const { exported, mistake } = await execute({ run: caseOf({ trial, habits }, Number(recorded.run.case.seed)), isExport: true });
  if (exported === undefined) return `its data could not be read: ${mistake}`;

  const { databases, requests, date } = exported;
  const [data] = databases;
  const results = recorded.observation?.results ?? [];
  const other = results.flatMap(({ messages }) => messages).find((one) => isToStore(one) && one.protocol !== data?.product);
  if (other !== undefined) return `its requests use ${other.protocol}, and a script loads only PostgreSQL or MongoDB`;
  if (data === undefined || databases.length > 1) return 'a script needs exactly one host with PostgreSQL or MongoDB';

  const cells = cellsIn(cause.site?.allCells ?? cause.site?.cells ?? [], cause.sources, data.product);
  const statuses = finding.outcomes.map((outcome) => String(outcome.statuses.toSorted()));
  const showsInStatuses = statuses.indexOf(statuses.at(-1) ?? '') === statuses.length - 1;
  if (cells.length === 0 && !showsInStatuses)
    return `a script compares only statuses and the database, and this shows in ${cause.sources.join(', ') || 'the body of a response'}`;
  const isOfStatus = cells.length === 0 || finding.kind === 'unhandled conflict';
  const rejections = results.map(({ status }) => status).filter((status) => isOfStatus && status >= 400);
  const changes = await changedAlone({ trial, habits }, Number(recorded.run.case.seed), data.product, execute);
  if (changes.flat().length === 0)
    return 'none of its requests changes the database alone, so a script could not tell whether the server uses the right one';
  return { script: scriptOf({ id: finding.id, date, instances: trial.instances, requests, changes, cells, rejections }, data) };
}

/** Resolves to a line for the user. Throws UsageError. @param path that of the saved case */
export async function writeConfirmation(found: Found, path: string, execute: Execute): Promise<string> {
  const made = await textOf(found, execute);
  if (typeof made === 'string') return printable(`${found.finding.id} has no script: ${made}`);
  const file = path.replace(/\.json$/, '.confirm.mjs');
  refuseForeign(file);
  ignoreInGit(dirname(file), ['*.confirm.mjs']);
  await writeResult(file, 'script', made.script);
  return `${printable(found.finding.id)}: ${shellCommand(['node', pathWord(file)])} --url URL --database URL --overwrite NAME`;
}
