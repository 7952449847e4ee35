/**
 * Follows a lost, repeated or unexpected value of a workload: the operation that wrote it, the messages, statements and output that contain it,
 * and the reads that show it. A value that took the same way without harm shows which step is missing.
 */
import type { NodeId } from '../../src/core/ports.js';
import type { WrongValue } from '../../src/core/run.js';
import { counted } from '../text.js';
import { dataOf, fieldOf, type Happening, type Happenings, hostIn, patternOf } from './happenings.js';
import { type Operation, workOf } from './operations.js';
import { rowsOf } from './races.js';

/** Later operations that are tried as a comparison. */
const COMPARED_MAX = 4;
const DIFFERENCES_MAX = 3;
const SHAPE_LENGTH = 80;

/** The text in which a value may travel. A response counts if its request asks for news, and brings none itself. */
function textOf({ kind, words, statement, request = '', result = '', writes, within, event }: Happening): string {
  const returned = event.observed?.returned ?? result;
  if (kind === 'request') return writes.length > 0 && /\d/.test(request) ? request : `${request} -> ${returned}`;
  // A row that the database returns for another request has ids that look like values.
  if (statement !== undefined) return within === undefined ? `${statement} -> ${returned}` : statement;
  return kind === 'response' || kind === 'other' ? '' : words;
}

/** The word and the punctuation before each occurrence of the number. `[3,4]` and `[4]` have the same. */
function contextsOf(value: number, text: string): readonly string[] {
  const found = [...text.matchAll(new RegExp(String.raw`(?<![\w$]|\d[.:-])${value}(?!\w|[.:-]\d)`, 'g'))];
  return found.map(({ index }) => /\w*\W*$/.exec(text.slice(Math.max(0, index - 200), index).replace(/(?:\d+\W{1,3})+$/, ''))?.[0] ?? '');
}

/** Long, and with a digit, as ids that a server or a driver generates are. */
const GENERATED_IDS = /(?=[\w-]*\d)(?=[\d-]*[a-z])[\w-]{16,}/gi;

/** Later statements name a row or document only by its key: a generated id, or else the first column that this one has returned. */
function writesToRowOf(carrier: Happening, all: readonly Happening[]): readonly Happening[] {
  const { returned = '', summary = '' } = carrier.event.observed ?? {};
  if (carrier.statement === undefined || /\b(?:[2-9]|\d{2,})$/.test(summary)) return [];
  const ids = `${carrier.statement} ${returned}`.match(GENERATED_IDS) ?? [];
  const first = /^\W*(\d+)[,)]/.exec(returned)?.[1];
  const names = (one: Happening): boolean =>
    ids.length > 0 ? one.statement?.includes(ids[0] ?? '') === true : rowsOf(one)[0]?.replaceAll("'", '') === (first ?? null);
  return all.filter((one) => one.index > carrier.index && one.writes.some((name) => dataOf(carrier).includes(name)) && names(one));
}

/** The other host of a request, a statement or a message. */
const partnerOf = (one: Happening): NodeId | undefined => one.peer ?? ('to' in one.event.body ? hostIn(one.event, 'to') : undefined);

/** Equal for the same step with another value. Messages may have random ids. */
const shapeOf = (one: Happening): string =>
  one.kind === 'message' ? `${one.host} ${partnerOf(one)}` : patternOf({ ...one, result: undefined }).slice(0, SHAPE_LENGTH);

export class Trail {
  readonly wrong: WrongValue;
  readonly updates: readonly Operation[];
  readonly reads: readonly Operation[];
  /** What the system does for the updates, and whatever else contains the value. */
  readonly steps: readonly Happening[];
  /** The hosts of the system that it passes, or fails to reach. */
  readonly hosts: ReadonlySet<NodeId>;
  readonly #happenings: Happenings;
  readonly #all: readonly Happening[];
  readonly #operations: readonly Operation[];
  readonly #clients: ReadonlySet<NodeId>;

  /** @param all the happenings up to the failure. */
  constructor(wrong: WrongValue, operations: readonly Operation[], happenings: Happenings, all: readonly Happening[]) {
    this.#all = all;
    this.wrong = wrong;
    this.#happenings = happenings;
    this.#operations = operations;
    this.#clients = new Set(operations.map(({ call }) => call.host));
    const isRead = ({ call }: Operation): boolean => fieldOf(call.event, 'name') === 'read';
    const own = operations.filter(({ position = -1, value }) => wrong.operations.includes(position) || value === wrong.value);
    const last = operations.findLast((one) => one.node === wrong.node && one.result !== undefined);
    const reads = own.filter(isRead);
    this.updates = own.filter((one) => !isRead(one));
    this.reads = reads.some(({ node }) => node === wrong.node) || last === undefined ? reads : [...reads, last];
    this.steps = this.#stepsOf(wrong.value, this.updates);
    const hosts = [wrong.node, ...this.updates.map(({ node }) => node), ...this.steps.flatMap((one) => [one.host, partnerOf(one)])];
    this.hosts = new Set(hosts.flatMap((host) => (host === undefined || this.#clients.has(host) ? [] : [host])));
  }

  /** The index of the first event that concerns the value. */
  get from(): number {
    return (this.updates[0] ?? this.reads[0])?.call.index ?? 0;
  }

  /** The steps by which it reaches the node that shows the failure, or the node reads it. */
  get arrivals(): readonly Happening[] {
    const { node } = this.wrong;
    const isArrival = (one: Happening): boolean => {
      if (one.kind === 'message') return partnerOf(one) === node;
      return (one.kind === 'request' || one.kind === 'access') && one.peer !== undefined && [one.host, one.peer].includes(node ?? '');
    };
    return this.steps.filter((one) => isArrival(one) && !this.#clients.has(one.peer ?? ''));
  }

  /** Whether it is what a client of the workload sends or gets. */
  isOfClient(one: Happening): boolean {
    return this.#clients.has(one.host) || this.#clients.has(partnerOf(one) ?? '');
  }

  /** Sentences about where the value went, and where not. */
  notes(): readonly string[] {
    const { value, kind, node, holders } = this.wrong;
    const writes = this.updates.filter(({ call }) => fieldOf(call.event, 'name') !== 'acknowledge');
    const takers = [...new Set(writes.map((one) => this.#takerOf(one)))];
    const ending = { lost: 'lacks it', duplicated: 'repeats it', unexpected: 'should not have it' }[kind];
    const parts = [
      takers.length === 0 ? `no operation wrote ${value}` : `${takers.join(' and ')} took ${value}`,
      ...(holders.length === 0 ? [] : [`${holders.join(', ')} ${holders.length === 1 ? 'has' : 'have'} it in the end`]),
      node === undefined ? 'no node delivers it' : `${node} ${ending}`,
    ];
    return [parts.join('; '), ...this.#passage(takers), ...this.#differences()];
  }

  /** A client may send its request to another host than the chosen node. */
  #takerOf(operation: Operation): NodeId {
    const hosts = workOf(operation, this.#happenings).flatMap(({ kind, host, peer }) =>
      kind === 'request' && peer === operation.call.host ? [host] : [],
    );
    return hosts.includes(operation.node) ? operation.node : (hosts[0] ?? operation.node);
  }

  #stepsOf(value: number, updates: readonly Operation[]): readonly Happening[] {
    const from = updates[0]?.call.index ?? 0;
    const digits = String(value);
    const containing = this.#all.filter((one) => !this.isOfClient(one) && textOf(one).includes(digits));
    // A small number also occurs as a count or a code. It is the value only in a context that it did not have before the operation.
    const usual = new Set(containing.filter(({ index }) => index < from).flatMap((one) => contextsOf(value, textOf(one))));
    const carriers = containing.filter((one) => one.index > from && contextsOf(value, textOf(one)).some((context) => !usual.has(context)));
    const work = updates.flatMap((update) => workOf(update, this.#happenings));
    const ofRows = carriers.flatMap((carrier) => writesToRowOf(carrier, this.#all));
    return [...new Set([...work, ...carriers, ...ofRows])].sort((a, b) => a.index - b.index);
  }

  /** Whether it has reached a node that did not take it. Bytes that the report cannot read may have carried it. */
  #passage(takers: readonly NodeId[]): readonly string[] {
    const { value, node } = this.wrong;
    if (node === undefined || takers.length === 0 || takers.includes(node)) return [];
    const { arrivals } = this;
    if (arrivals.length > 0) return [`${value} is in ${counted(arrivals.length, 'message')} to ${node}`];
    if (this.wrong.kind !== 'lost') return [];
    const sent = this.#happenings.trace.filter(
      (event) => event.index > this.from && event.body.type === 'send' && hostIn(event, 'to') === node && !this.#clients.has(event.node),
    );
    const senders = [...new Set(sent.map((event) => event.node))];
    if (senders.length === 0) return [`after that operation, no other host sends anything to ${node}`];
    return [`after that operation, ${node} is sent data by ${senders.join(', ')}, but none that it handles shows ${value}`];
  }

  /** The steps that the next harmless value of the same node has, and this one lacks. */
  #differences(): readonly string[] {
    const [first] = this.updates;
    if (first === undefined || this.wrong.kind !== 'lost') return [];
    if (this.arrivals.length > 0 && this.#takerOf(first) !== this.wrong.node) return [];
    const last = this.#operations.findLast(({ node, result }) => node === this.wrong.node && result !== undefined);
    const shown: readonly string[] = String(last?.result && fieldOf(last.result.event, 'result')).match(/\d+/g) ?? [];
    const harmless = this.#operations
      .filter(({ node, value }) => node === first.node && value !== this.wrong.value && shown.includes(String(value)))
      .sort((a, b) => Math.abs(a.call.index - first.call.index) - Math.abs(b.call.index - first.call.index));
    const own = new Set(this.steps.map(shapeOf));
    for (const other of harmless.slice(0, COMPARED_MAX)) {
      const steps = this.#stepsOf(other.value ?? 0, [other]).filter((one) => one.kind !== 'error' && !own.has(shapeOf(one)));
      const extra = steps.filter((one, nth) => steps.findIndex((each) => shapeOf(each) === shapeOf(one)) === nth).slice(0, DIFFERENCES_MAX);
      const texts = extra.map(({ host, words, source }) => `${host} ${words}${source === undefined ? '' : `  (${source})`}`);
      if (texts.length > 0) return texts.map((text) => `only for ${other.value}, which is not lost: ${text}`);
    }
    return [];
  }
}
