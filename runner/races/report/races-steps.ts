/** Chooses and shortens the steps that the text of a finding shows. A request through an ORM has dozens. */
import { cut, cutSql, plainSql } from '../../../src/wire/cut-sql.js';
import { isRoutineSql, queriedTables, writtenTables } from '../../../src/wire/sql.js';
import type { RaceFinding, RaceStep } from './races-report.js';
import { counted } from '../../../reports/text.js';

const STEPS_MAX = 14;
const STEP_LENGTH_MAX = 140;
const RESULT_LENGTH_MAX = 32;
const ERROR_LENGTH_MAX = 66;
const COLUMNS_MAX = 3;
/** The column, then the path within its JSON, and the value. */
const CELL = /(?<=\s)(\w+)[^\s=]*=(?:"(?:[^"\\]|\\.)*"|\S*)/g;
const GENERATED_ID = /="?[\w-]{6}\.{3}"?$/;
const NAME_OF_FACT = /^(?:\d+ times )?(?:redis |file \/?|collection )?([^\s#]*?\w)[^\w\s]*[:#]/;
const ONLY_READS = /^(?:select|h?get\w*|exists|\S+\.(?:find|findOne|aggregate|count|distinct|getMore))\b/i;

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

/** Of a statement, a command or a call. */
export function stepText({ kind, peer, subject = '', result }: Partial<RaceStep>): string {
  if (kind === 'lock-wait') return `waits for a lock: ${subject}`;
  if (kind === 'call') return `calls ${peer}: ${subject}`;
  return result === undefined ? subject : `${subject} -> ${result}`;
}

/** Keeps some of the statement and of its result. Returned rows say little after a write, and without their columns. */
function shortened(step: RaceStep, finding: RaceFinding): string {
  const { kind, text, subject, result, summary, isError } = step;
  if (subject === undefined || kind === 'file') return cut(text, STEP_LENGTH_MAX);
  const statement = plainSql(subject);
  const whole = stepText({ ...step, subject: statement });
  if (whole.length <= STEP_LENGTH_MAX) return whole;
  const [table] = writtenTables(statement);
  const isUnnamed = /^select \.\.\. /i.test(statement) && (result?.length ?? 0) > RESULT_LENGTH_MAX;
  const brief = isUnnamed || table !== undefined ? (summary ?? result) : result;
  const frame = { ...step, subject: '', result: brief && cut(brief, isError ? ERROR_LENGTH_MAX : RESULT_LENGTH_MAX) };
  const room = STEP_LENGTH_MAX - stepText(frame).length;
  return stepText({ ...frame, subject: cutSql(statement.replace(/\s+returning\s[^)]*$/i, ''), room, differingColumns(finding, table)) });
}

function useOf(step: RaceStep, names: readonly string[]): Use {
  const { subject = '', kind, operation } = step;
  // An ORM joins many tables, and names its columns after them.
  const [table] = [...writtenTables(subject), ...queriedTables(subject)];
  const name = names.find((one) =>
    table === undefined ? subject.includes(one) && !subject.endsWith(`${one}.lock`) : one.split('/').at(-1) === table,
  );
  return { step, isRead: kind === 'statement' ? ONLY_READS.test(subject) : operation === 'read', name };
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
  const names = [...differing, ...steps.flatMap(({ subject = '' }) => writtenTables(subject))];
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
  const steps = finding.steps.filter(({ kind, subject = '' }) => kind !== 'statement' || !isRoutineSql(subject));
  const kept = steps.length <= STEPS_MAX ? new Set(steps) : mostRelevant(steps, finding);
  const left = steps.length - kept.size;
  return [
    ...steps.filter((step) => kept.has(step)).map((step) => ({ ...step, text: shortened(step, finding) })),
    ...(left === 0 ? [] : [{ request: '', text: `(${counted(left, 'more step')} in the replay)` }]),
  ];
}
