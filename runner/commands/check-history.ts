/** `check-history`: checks whether a history that another tool recorded is linearizable, or keeps a weaker guarantee. */
import type { InferredOptionTypes } from 'yargs';
import type { Invocation } from '../../src/checkers/histories/history.js';
import { areTransactions, HISTORY_MODELS, type HistoryModelName } from '../../src/checkers/histories/history-models.js';
import { checkTransactionHistory } from '../../src/checkers/histories/transaction-history.js';
import type { Json } from '../../src/checkers/linearizability/value-text.js';
import { checkTimed, TIMED_MODELS, type TimedModelName } from '../../src/checkers/timed/check-timed.js';
import type { TransactionsBounds } from '../../src/checkers/transactions/check-transactions.js';
import { CONSISTENCY_DEFAULT, CONSISTENCY_MODELS } from '../../src/checkers/transactions/transaction.js';
import { isWeak } from '../../src/checkers/weak/check-weak.js';
import type { WeakInput } from '../../src/checkers/weak/weak-checker.js';
import { jsonDocument } from '../../reports/json-document.js';
import { historyPage } from '../../reports/page/history-page.js';
import { EXIT } from '../../src/core/run.js';
import { UsageError } from '../../src/core/usage-error.js';
import { probeWritable, writeResult } from '../files/write-whole.js';
import { anomalyReport } from '../histories/anomaly-report.js';
import { checkInThreads } from '../histories/check-in-threads.js';
import { EdnError, parseEdn, parseJsonValues } from '../histories/edn.js';
import { readHistory } from '../histories/history-file.js';
import { type HistoryReport, uncheckedReport, whyEmpty } from '../histories/history-report.js';
import { sourcesOf } from '../histories/history-sources.js';
import { orderReport } from '../histories/order-report.js';
import { weakOrOrderReport, weakReport } from '../histories/weak-report.js';
import { printJson, printText } from '../output/print.js';
import { pageAssets } from '../pages/failure-file.js';
import { HTML_FLAG, JSON_FLAG, once, oneOf, pageText, wholeNumber } from './flags.js';
import { refuseOtherFlags, TIMED_FLAGS, type TimedCheck, timedCheckOf } from './timed-flags.js';
import type { Command, Help } from './command.js';

const STEPS_DEFAULT = 5_000_000;
const STEPS_MAX = 1_000_000_000;
const MODELS = [...HISTORY_MODELS, ...TIMED_MODELS];
const CHECK_HISTORY_FLAGS = {
  model: { type: 'string', describe: `Data type of the history: ${MODELS.join(', ')}`, coerce: once('model') },
  consistency: {
    type: 'string',
    describe: `Guarantee of transactions: ${CONSISTENCY_MODELS.join(', ')}; ${CONSISTENCY_DEFAULT} by default`,
    coerce: once('consistency'),
  },
  initial: {
    type: 'string',
    describe: 'Value before the first operation, as EDN or JSON: 0, or {0 100, 1 100} for the balances of a bank',
    coerce: once('initial'),
  },
  steps: {
    type: 'string',
    describe: `Bound on the search, after which the verdict is unknown (exit code 3); ${STEPS_DEFAULT} steps by default`,
    coerce: once('steps'),
  },
  ...TIMED_FLAGS,
  html: HTML_FLAG,
  json: JSON_FLAG,
} as const;

type CheckHistoryArguments = InferredOptionTypes<typeof CHECK_HISTORY_FLAGS> & { files: readonly string[] };

const CHECK_HISTORY_HELP: Help<keyof typeof CHECK_HISTORY_FLAGS> = {
  needs: 'a file with a recorded history, or - for standard input',
  groups: {
    'What to check': ['model', 'consistency', 'initial', 'steps'],
    'Locks and rate limits': ['permits', 'lease-ms', 'lock-value', 'limit', 'window-ms', 'window', 'time-unit', 'clock-error-ms'],
    Output: ['html', 'json'],
  },
  common: ['model', 'consistency', 'html', 'json'],
  examples: [
    ['check-history history.edn --model cas', 'a register with compare-and-set'],
    ['check-history history.jsonl --model kv', 'a key-value store'],
  ],
};

export const checkHistoryCommand: Command<CheckHistoryArguments> = {
  flags: CHECK_HISTORY_FLAGS,
  help: CHECK_HISTORY_HELP,
  builder: (yargs) =>
    yargs
      .positional('files', {
        type: 'string',
        array: true,
        demandOption: true,
        describe: 'History file, plain or .gz; - reads standard input. Several files are joined by time',
      })
      .options(CHECK_HISTORY_FLAGS),
  handler: async (args) => {
    process.exitCode = await check(args);
  },
};

const isTimed = (name: string): name is TimedModelName => TIMED_MODELS.some((model) => model === name);

async function check(args: CheckHistoryArguments): Promise<number> {
  const { files, model, consistency: asked, initial, steps, html, json } = args;
  if (model === undefined) throw new UsageError(`--model is missing, and the check depends on it; choose one of ${MODELS.join(', ')}`);
  const name = oneOf('model', MODELS, model);
  refuseOtherFlags(name, args);
  if (isTimed(name) && initial !== undefined)
    throw new UsageError(`--initial does not work with the model ${name}, which has only one first state`);
  const stepsMax = steps === undefined ? STEPS_DEFAULT : wholeNumber('steps', steps, 1, STEPS_MAX);
  const consistency = asked === undefined ? CONSISTENCY_DEFAULT : oneOf('consistency', CONSISTENCY_MODELS, asked);
  const first = initial === undefined ? {} : { initial: valueOf(initial) };
  if (html !== undefined) await probeWritable(html, 'page');
  const sources = await sourcesOf(files);
  const title = sources.map(({ file }) => file).join(', ');
  const { invocations, notes } = readHistory(sources);
  if (asked !== undefined && (isTimed(name) || !areTransactions(name, invocations))) {
    throw new UsageError(`--consistency is for transactions, and ${title} has none for the model ${name}; leave the flag out`);
  }
  const input = { file: title, invocations, ...first };
  const checkOrder = async (untimed: HistoryModelName): Promise<HistoryReport> =>
    orderReport(title, await checkInThreads(untimed, title, invocations, { stepsMax, isFromFile: true, ...first }), notes, stepsMax);
  let checked: HistoryReport;
  if (isTimed(name)) checked = timedReport(timedCheckOf(name, args), input, notes);
  else if (isWeak(name, input)) checked = await weakOrOrderReport(name, input, notes, () => checkOrder(name), json);
  else if (areTransactions(name, invocations))
    checked = transactionReport(name, title, invocations, notes, { stepsMax, consistency, initial: null, ...first });
  else checked = await checkOrder(name);
  const unchecked = checked.verdict === 'yes' ? (whyEmpty(name, invocations) ?? checked.whyUnchecked) : undefined;
  const report = unchecked === undefined ? checked : uncheckedReport(title, checked, notes, unchecked);
  if (html !== undefined) await writeResult(html, 'page', historyPage(report.page, await pageAssets()));
  if (json) printJson(jsonDocument(report.document));
  else printText(`${report.text}${html === undefined ? '' : pageText(html)}`);
  return EXITS[report.verdict];
}

const EXITS = { yes: EXIT.clean, no: EXIT.bug, unknown: EXIT.undecided } as const;

const timedReport = ({ model, ...times }: TimedCheck, input: WeakInput, notes: readonly string[]): HistoryReport =>
  weakReport(model.name, input, checkTimed(model, { ...input, ...times }), notes);

const transactionReport = (
  model: HistoryModelName,
  title: string,
  invocations: readonly Invocation[],
  notes: readonly string[],
  bounds: TransactionsBounds,
): HistoryReport => anomalyReport(title, checkTransactionHistory(title, invocations, bounds, model), notes, bounds.consistency);

function valueOf(text: string): Json {
  // In EDN, the colon of {"a":1} would begin a keyword.
  for (const parse of [parseJsonValues, parseEdn]) {
    try {
      const { values, cut } = parse(text);
      const [value] = values;
      if (values.length === 1 && value !== undefined && cut === undefined) return value;
    } catch (error) {
      if (!(error instanceof EdnError)) throw error;
    }
  }
  throw new UsageError(`--initial '${text}' is not one value; write it as EDN or JSON, such as 0, "text" or {0 100, 1 100}`);
}
