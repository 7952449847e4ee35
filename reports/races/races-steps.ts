/** Chooses and shortens the steps that the text of a finding shows. A request through an ORM has dozens. */
import { cut, cutSql, plainSql } from '../../src/wire/cut-sql.js';
import { isRoutineSql, queriedTables, writtenTables } from '../../src/wire/sql.js';
import type { RaceFinding, RaceStep } from './races-report.js';
import { counted } from '../text.js';

const STEPS_MAX = 14;
const STEP_LENGTH_MAX = 140;
const RESULT_LENGTH_MAX = 36;
const ERROR_LENGTH_MAX = 70;
const COLUMNS_MAX = 3;
/** The column, then the path within its JSON, and the value. */
const CELL = /(?<=\s)(\w+)[^\s=]*=(?:"(?:[^"\\]|\\.)*"|\S*)/g;
const GENERATED_ID = /="?[\w-]{6}\.{3}"?$/;
/** The arrow is an operator of SQL too. */
const STEP_OF_SQL = /^(waits for a lock: )?(.*?)( -> (?:[A-Z]+ \d|error |\d+ rows?\b).*|(?<=^waits .*))$/;
const NAME_OF_FACT = /^(?:\d+ times )?(?:redis |file \/?|collection )?([^\s#]*?\w)[^\w\s]*[:#]/;
const ONLY_READS = /^(?:select|h?get\w*|exists|reads|\S+\.(?:find|findOne|aggregate|count|distinct|getMore))\b/i;

/** In the order in which steps are kept. A *decisive* step is a request's first or last write to some data, its first after another request has run, or the step before one of those. */
const RANK = { event: 0, decisive: 1, ofDiffering: 2, write: 3, readOfWritten: 4, unrelatedRead: 5 } as const;

interface Use {
  readonly step: RaceStep;
  readonly isRead: boolean;
  /** The differing or written data that it is about. */
  readonly name: string | undefined;
}

/** The columns of a table whose values differ between the outcomes, apart from generated ids. If only the number of rows does, their first columns. */
function differingColumns({ outcomes }: RaceFinding, table: string | undefined): readonly string[] {
  const isOfTable = (fact: string): boolean => NAME_OF_FACT.exec(fact)?.[1]?.split(/[/.]/).at(-1) === table;
  const cells = outcomes.map(({ facts }) => facts.filter(isOfTable).flatMap((fact) => [...fact.matchAll(CELL)]));
  const plain = cells.flat().filter(([cell]) => !GENERATED_ID.test(cell));
  const differing = plain.filter(([cell]) => !cells.every((own) => own.some(([other]) => other === cell)));
  const columnsOf = (some: typeof plain): readonly string[] => [...new Set(some.map(([, column = '']) => column))];
  return differing.length > 0 ? columnsOf(differing).slice(0, COLUMNS_MAX) : columnsOf(plain).slice(0, COLUMNS_MAX - 1);
}

/** Keeps some of the statement and of its result. Returned rows say little after a write, and without their columns. */
function shortened(text: string, finding: RaceFinding): string {
  const [, wait = '', sent = text, result = ''] = STEP_OF_SQL.exec(text) ?? /^()(.*?)( -> .*)?$/.exec(text) ?? [];
  const statement = plainSql(sent);
  if ((wait + statement + result).length <= STEP_LENGTH_MAX) return wait + statement + result;
  const columns = differingColumns(finding, writtenTables(statement)[0]);
  const isUnnamed = /^select \.\.\. /i.test(statement) && result.length > RESULT_LENGTH_MAX;
  const brief = result.replace(isUnnamed ? /^( -> (?:SELECT \d+|\d+ rows?)).*/ : /^( -> (?:INSERT 0|UPDATE|DELETE) \d+).*/, '$1');
  const end = cut(brief, brief.startsWith(' -> error') ? ERROR_LENGTH_MAX : RESULT_LENGTH_MAX);
  return wait + cutSql(statement.replace(/\s+returning\s[^)]*$/i, ''), STEP_LENGTH_MAX - wait.length - end.length, columns) + end;
}

function useOf(step: RaceStep, names: readonly string[]): Use {
  const { text } = step;
  // An ORM joins many tables, and names its columns after them.
  const [table] = [...writtenTables(text), ...queriedTables(text)];
  const name = names.find((one) =>
    table === undefined ? text.includes(one) && !text.endsWith(`${one}.lock`) : one.split('/').at(-1) === table,
  );
  return { step, isRead: ONLY_READS.test(text), name };
}

function isDecisive(use: Use, all: readonly Use[]): boolean {
  const own = all.filter(({ step, name }) => step.request === use.step.request && name === use.name);
  const writes = own.filter(({ isRead }) => !isRead);
  const [first] = writes;
  if (first === undefined) return use === own[0];
  const otherAt = all.findIndex((other, at) => at > all.indexOf(first) && other.step.request !== use.step.request);
  const late = otherAt === -1 ? undefined : writes.find((write) => all.indexOf(write) > otherAt);
  return [first, late, writes.at(-1)].some((write) => write !== undefined && [write, own[own.indexOf(write) - 1]].includes(use));
}

function mostRelevant(steps: readonly RaceStep[], { outcomes }: RaceFinding): ReadonlySet<RaceStep> {
  const differing = outcomes.flatMap(({ facts }) => facts.flatMap((fact) => NAME_OF_FACT.exec(fact)?.[1] ?? []));
  const names = [...differing, ...steps.flatMap(({ text }) => writtenTables(text))];
  const uses = steps.map((step) => useOf(step, names));
  const rankOf = (use: Use): number => {
    const { step, isRead, name } = use;
    if (step.request === '') return RANK.event;
    if (name !== undefined && differing.includes(name)) return isDecisive(use, uses) ? RANK.decisive : RANK.ofDiffering;
    if (!isRead) return RANK.write;
    return name === undefined ? RANK.unrelatedRead : RANK.readOfWritten;
  };
  // If not all decisive steps fit, the data that is written first gets all of its own.
  const placeOf = ({ name }: Use): number => {
    const at = uses.findIndex((other) => other.name === name && !other.isRead);
    return at === -1 ? uses.length : at;
  };
  const ranked = uses
    .map((use) => ({ step: use.step, rank: rankOf(use), place: placeOf(use) }))
    .filter(({ rank }) => rank !== RANK.unrelatedRead)
    .sort((a, b) => a.rank - b.rank || (a.rank === RANK.decisive ? a.place - b.place : 0));
  return new Set(ranked.slice(0, STEPS_MAX).map(({ step }) => step));
}

export function shownSteps(finding: RaceFinding): readonly RaceStep[] {
  const steps = finding.steps.filter(({ text }) => !isRoutineSql(text));
  const kept = steps.length <= STEPS_MAX ? new Set(steps) : mostRelevant(steps, finding);
  const left = steps.length - kept.size;
  return [
    ...steps.filter((step) => kept.has(step)).map((step) => ({ ...step, text: shortened(step.text, finding) })),
    ...(left === 0 ? [] : [{ request: '', text: `(${counted(left, 'more step')} in the replay)` }]),
  ];
}
