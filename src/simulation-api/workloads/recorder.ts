/** Runs the user's operations with a timeout, and records each as ok, failed or unknown. */
import type { Invocation } from '../../checkers/histories/history.js';
import { describeEvent } from '../../core/event-descriptions.js';
import { UsageError } from '../../core/usage-error.js';
import { messageWithCause } from '../../core/values.js';
import { isAssertion } from '../error-rule.js';
import { isNamesake, type RecordedHistory } from '../history.js';
import { keyedOperationText } from '../keyed-operations.js';
import { type HostContext, isOperationFailed, type JsonValue, micros } from '../sim.js';
import { shownBody } from '../simulation-events.js';
import type { CalmErrors } from './calm-errors.js';
import type { Caller } from './guarantee.js';
import { describedCall, keyedResult, type WorkloadCall, type WorkloadOutcome, type WorkloadResult } from './workload-events.js';
import type { WorkloadClient } from './workload-types.js';

const ERROR_LENGTH_MAX = 200;

/** No fault explains these, so they fail the run. A TypeError may come from a response that a fault has caused. */
const isMistake = (error: unknown): boolean => error instanceof UsageError || error instanceof ReferenceError || isAssertion(error);

export interface RecorderOptions {
  readonly nodes: readonly string[];
  readonly timeoutMs: number;
  readonly functions: Readonly<Record<string, string | null>>;
  /** Whether each input is a pair of a key and a value. */
  readonly hasKeys: boolean;
  readonly calmErrors: CalmErrors;
  /** Operations that correct systems reject. */
  readonly mayFail: readonly string[];
  /** Fails the run for an error that nothing explains, and throws. @param cause the error itself, or its part that counts */
  readonly fail: (operation: string, node: string, error: unknown, cause: unknown) => void;
}

export class Recorder {
  /** Undefined during the setup, whose operations are not checked. */
  history: RecordedHistory | undefined;
  /** By the name of the operation. */
  readonly successes = new Map<string, number>();
  /** The latest operation that was not ok, for reports. */
  lastProblem = '';
  hasMetNamesake = false;
  readonly #options: RecorderOptions;
  /** By the position of an operation in the history. */
  readonly #nodes = new Map<number, string>();
  #calls = 0;

  constructor(options: RecorderOptions) {
    this.#options = options;
  }

  nodeOf({ callAt }: Invocation): string | undefined {
    return this.#nodes.get(callAt);
  }

  /** @param nodeNumber any integer from 0, which chooses one of `nodes` */
  caller(host: HostContext, nodeNumber: number, nodes = this.#options.nodes): Caller {
    const node = nodes[nodeNumber % nodes.length] ?? '';
    return {
      node,
      call: (name, input, work) => this.#call(host, node, name, input, work),
      atNextNode: () => this.caller(host, nodeNumber + 1, nodes),
      at: (other) => this.caller(host, 0, [other]),
    };
  }

  async #call<T extends JsonValue>(
    host: HostContext,
    node: string,
    name: string,
    input: JsonValue,
    work: (client: WorkloadClient) => Promise<T>,
  ): Promise<T | undefined> {
    const id = ++this.#calls;
    const text = input === null ? name : `${name} ${shownBody(input)}`;
    const keyedText = (output?: JsonValue): string | undefined =>
      this.#options.hasKeys ? keyedOperationText(name, input, output) : undefined;
    const written = typeof input === 'number' ? input : 0;
    const end = (outcome: WorkloadOutcome, result: string, shown: string | undefined, error?: string): void => {
      const event: WorkloadResult = { type: 'workload.result', id, text, to: node, value: written, outcome, result };
      if (shown !== undefined) describeEvent(event, keyedResult(shown));
      host.tracer.emit(event, error);
    };
    const f = this.#options.functions[name] ?? null;
    const call: WorkloadCall = { type: 'workload.call', id, name, text, to: node };
    const position = f === null ? undefined : this.history?.nextPosition;
    if (position !== undefined) this.#nodes.set(position, node);
    describeEvent(call, { ...describedCall(keyedText()), operation: () => position?.toString() });
    host.tracer.emit(call);
    const { calmErrors, mayFail, fail } = this.#options;
    const unexplainedIn = calmErrors.begin(name, node, mayFail.includes(name));
    const timed = (): Promise<T> => this.#timed(host, node, work);
    try {
      const value = await (f === null || this.history === undefined ? timed() : this.history.operation(host.name, f, input, timed));
      this.successes.set(name, (this.successes.get(name) ?? 0) + 1);
      calmErrors.succeeded(name, node);
      end('ok', value === null ? '' : shownBody(value), keyedText(value));
      return value;
    } catch (error) {
      if (isMistake(error)) throw error;
      const message = messageWithCause(error);
      const short = message.slice(0, ERROR_LENGTH_MAX);
      this.lastProblem = `${text} at ${node}: ${short}`;
      this.hasMetNamesake ||= isNamesake(error);
      end(isOperationFailed(error) ? 'failed' : 'unknown', short, keyedText(), message);
      const unexplained = unexplainedIn(error);
      if (unexplained !== undefined) fail(name, node, error, unexplained.error);
      return undefined;
    }
  }

  #timed<T>(host: HostContext, node: string, work: (client: WorkloadClient) => Promise<T>): Promise<T> {
    const { timeoutMs } = this.#options;
    const controller = new AbortController();
    const result = work({ node, host, signal: controller.signal });
    return new Promise((resolve, reject) => {
      const timer = host.clock.after(micros(timeoutMs), () => {
        const error = Object.assign(new Error(`no response within ${timeoutMs} ms`), { name: 'TimeoutError' });
        reject(error);
        controller.abort(error);
      });
      result.finally(() => timer.cancel()).then(resolve, reject);
    });
  }
}
