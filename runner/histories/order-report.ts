/** Says whether a history is linearizable: as text, as JSON and for a page. */
import { counted, printable } from '../../reports/text.js';
import { type Checked, type HistoryEvent, type Invocation, ONLY_UPDATES } from '../../src/checkers/histories/history.js';
import { documentValue, valueText } from '../../src/checkers/linearizability/value-text.js';
import { type HistoryReport, shortTitle } from './history-report.js';

/** Operations shown from the end of the longest valid order; --json has all of them. */
const TAIL_SHOWN = 10;

const VERDICTS = { yes: 'linearizable', no: 'not linearizable', unknown: 'unknown' } as const;

/** @param notes sentences about the files. */
export function orderReport(title: string, checked: Checked, fileNotes: readonly string[], stepsMax: number): HistoryReport {
  const report = { title, checked, notes: [...fileNotes, ...hintsOf(checked)], stepsMax };
  const { result, operations, evidence } = checked;
  return {
    verdict: result.verdict,
    whyUnchecked: checked.hasCompared ? undefined : ONLY_UPDATES,
    document: asData(report),
    text: inWords(report),
    page: {
      verdict: result.verdict === 'unknown' ? 'not decided: the search reached its bound' : VERDICTS[result.verdict],
      isValid: result.verdict === 'yes',
      about: [`${shortTitle(title)} has ${counted(operations, 'operation')}.`, ...report.notes].join(' '),
      ...(evidence === undefined ? {} : { evidence }),
    },
  };
}

/** What was checked, and what to say about it. */
interface Report {
  readonly title: string;
  readonly checked: Checked;
  readonly notes: readonly string[];
  readonly stepsMax: number;
}

/** Why the history may be valid after all. */
function hintsOf({ result, validInitial, invocationOf }: Checked): readonly string[] {
  if (result.verdict !== 'no') return [];
  const { call, answer } = invocationOf(result.stuck);
  return [
    ...(validInitial === undefined
      ? []
      : [
          `Only the first value is wrong: the history is linearizable if it begins with ${valueText(validInitial)}. If it does, add --initial '${valueText(validInitial)}'.`,
        ]),
    ...(call.f === 'read' && answer?.value === null
      ? ['A read of nil counts as a result here. Knossos takes it as a read whose value is unknown.']
      : []),
  ];
}

function asData({ checked, notes }: Report): object {
  const { result, operations, validInitial } = checked;
  const common = {
    verdict: VERDICTS[result.verdict],
    operations,
    steps: result.steps,
    ...(notes.length === 0 ? {} : { notes }),
    ...(validInitial === undefined ? {} : { validInitial: documentValue(validInitial) }),
  };
  if (result.verdict === 'yes') return common;
  if (result.verdict === 'unknown') return { ...common, part: result.part, reason: 'the search reached its bound on steps' };
  const { part, prefix, stuck, states } = result;
  const operationDocument = (invocation: Invocation): object => ({
    ...(invocation.call.file === undefined ? {} : { file: invocation.call.file }),
    line: invocation.call.line,
    process: invocation.call.process,
    f: invocation.call.f,
    value: documentValue(invocation.call.value),
    answer:
      invocation.answer === undefined
        ? null
        : { line: invocation.answer.line, type: invocation.answer.type, value: documentValue(invocation.answer.value) },
  });
  return {
    ...common,
    part,
    prefix: prefix.map((operation) => operationDocument(checked.invocationOf(operation))),
    stuck: operationDocument(checked.invocationOf(stuck)),
    states,
  };
}

function inWords({ title, checked, notes, stepsMax }: Report): string {
  const { result, operations } = checked;
  const heading = `${printable(title)}: ${VERDICTS[result.verdict]} (${counted(operations, 'operation')}, ${counted(result.steps, 'step')} of search)\n${notes.map((note) => `  ${printable(note)}\n`).join('')}`;
  if (result.verdict === 'yes') return heading;
  const where = result.part === '' ? '' : ` of ${printable(result.part)}`;
  if (result.verdict === 'unknown') {
    return `${heading}  The search for an order of the operations${where} reached its bound of ${stepsMax} ${stepsMax === 1 ? 'step' : 'steps'}; --steps raises it.\n`;
  }
  const { prefix, stuck, states } = result;
  const tail = prefix.slice(-TAIL_SHOWN);
  const hidden = prefix.length - tail.length;
  return [
    heading,
    `  The longest valid order${where} has ${counted(prefix.length, 'operation')}${hidden === 0 ? '' : `, and these are the last ${tail.length}`}:\n`,
    ...tail.map((operation) => `    ${line(checked.invocationOf(operation))}\n`),
    `  The state is then ${printable(states.join(' or '))}.\n`,
    `  The next operation does not fit this state, or any other order:\n    ${line(checked.invocationOf(stuck))}\n`,
  ].join('');
}

function line({ call, answer }: Invocation): string {
  const came = answer === undefined ? 'no response' : `${answer.type} ${valueText(answer.value)} on ${lineOf(answer)}`;
  return printable(`${lineOf(call)}: process ${call.process} ${call.f} ${valueText(call.value)}, ${came}`);
}

const lineOf = ({ file, line: at }: HistoryEvent): string => `line ${at}${file === undefined ? '' : ` of ${file}`}`;
