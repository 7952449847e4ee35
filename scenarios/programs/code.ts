/** Generated programs as the JavaScript that a user would write. */
import type { Call, Program, Step, Value } from '../../invariants/programs/program.js';
import { isObject } from '../../src/core/values.js';
import type { ProgramOperation } from './operations.js';

const SPECIAL: Readonly<Record<string, string>> = {
  undefined: 'undefined',
  toJSON: "{ toJSON: () => 'as JSON' }",
  map: 'new Map([[1, 2]])',
  nan: 'NaN',
};

function valueCode(value: Value): string {
  if (isObject(value) && '$long' in value) return `''.padEnd(${value.$long as number}, ${JSON.stringify(value.of)})`;
  return isObject(value) && '$js' in value ? (SPECIAL[value.$js as string] ?? '') : JSON.stringify(value);
}

/** The fields that are present, as a further argument. */
function optionsCode(options: Readonly<Record<string, Value | undefined>>): string {
  const fields = Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : [`${name}: ${valueCode(value)}`]));
  return fields.length === 0 ? '' : `, { ${fields.join(', ')} }`;
}

function callCode(caller: string, { actor, operation, argument, typed, deadlineMicros, requestId }: Call): string {
  const [type, id] = actor.split(':');
  const options = optionsCode({ [caller === 'ctx' && typed !== true ? 'timeoutMicros' : 'deadlineMicros']: deadlineMicros, requestId });
  const callee = typed === true ? `actor('${type}', '${id}').${operation}(` : `call(actorRef('${type}', '${id}'), '${operation}', `;
  return `${caller}.${callee}${valueCode(argument)}${options})`;
}

const OLD_CONTEXT = {
  state: "previousCtx.state.items.push('through an old ctx')",
  kv: "previousCtx.kv.set('old', true)",
  reminders: "previousCtx.reminders.cancel('old')",
  call: "previousCtx.call(previousCtx.self, 'echo', null)",
} as const;

/** The expression of a step, without the steps inside it. */
export function stepCode(step: Step): string {
  switch (step.do) {
    case 'state.read':
      return 'ctx.state';
    case 'state.delete':
      return 'ctx.state = undefined';
    case 'state.rewrite':
      return step.what === 'state' ? 'ctx.state = { ...ctx.state }' : 'ctx.state.items = [...ctx.state.items]';
    case 'state.append':
      if (step.how === 'replace') return `ctx.state = { ...ctx.state, items: [...ctx.state.items, ${valueCode(step.value)}] }`;
      return `${step.how === 'reference' ? 'stateFromEarlier' : 'ctx.state'}.items.push(${valueCode(step.value)})`;
    case 'state.assign':
      return `ctx.state.${step.field} = ${valueCode(step.value)}`;
    case 'kv.get':
    case 'kv.has':
    case 'kv.delete':
      return `ctx.${step.do}(${valueCode(step.key)})`;
    case 'kv.set':
      return `ctx.kv.set(${valueCode(step.key)}, ${valueCode(step.value)})`;
    case 'kv.clear':
    case 'reminders.list':
      return `ctx.${step.do}()`;
    case 'kv.list':
      return `ctx.kv.list(${valueCode(step.prefix)}${optionsCode({ limit: step.limit, reverse: step.reverse })})`;
    case 'kv.range':
      return `ctx.kv.range(${valueCode(step.begin)}, ${valueCode(step.end)}${optionsCode({ limit: step.limit, reverse: step.reverse })})`;
    case 'reminders.set': {
      const { name, afterMicros, everyMicros, value } = step;
      return `ctx.reminders.set(${valueCode(name)}${optionsCode({ afterMicros, everyMicros, payload: value ?? undefined })})`;
    }
    case 'reminders.cancel':
      return `ctx.reminders.cancel(${valueCode(step.name)})`;
    case 'call':
      return callCode('ctx', step);
    case 'sleep':
      return `sleep(${step.micros / 1_000}${step.heedsSignal === true ? ', { signal: ctx.signal }' : ''})`;
    case 'hang':
      return 'new Promise(() => {})';
    case 'throw':
      return `throw ${{ string: "'a string'", error: 'new TypeError()' }[step.what] ?? `new KelpieError('${step.what}')`}`;
    case 'return':
      return `return ${valueCode(step.value)}`;
    case 'scribble':
      return 'changeEveryObjectIn(argument, previousResult)';
    case 'old-context':
      return OLD_CONTEXT[step.use];
    case 'ambient':
      return 'ctx.random.int(2), ctx.wallMicros()';
    case 'flood':
      return step.of === 'kv' ? 'writeKeysUntilRejected(ctx.kv)' : 'setRemindersUntilRejected(ctx.reminders)';
  }
}

const IS_ASYNC = /^(?:kv\.|reminders\.|call$|sleep$|hang$|flood$)/;
const SCRIBBLES = ' // then changes the objects that it has passed or got';

const block = (title: string, steps: Program): readonly string[] =>
  steps.length === 0 ? [] : [`${title} {`, ...steps.flatMap(statement).map((line) => `  ${line}`), '}'].map((line) => `  ${line}`);

const calledBlock = ({ actor, operation, steps }: Call): readonly string[] => (operation === 'run' ? block(`${actor} runs`, steps) : []);

function statement(step: Step): readonly string[] {
  const code = stepCode(step);
  const awaited = {
    never: `void ${code};`,
    'at-end': `awaitedAtTheEnd.push(${code});`,
    now: `${IS_ASYNC.test(step.do) ? 'await ' : ''}${code};`,
  };
  const line = step.catches === true && step.awaits === undefined ? `try { ${awaited.now} } catch {}` : awaited[step.awaits ?? 'now'];
  const inner = step.do === 'call' ? calledBlock(step) : step.do === 'reminders.set' ? block('onReminder runs', step.steps) : [];
  return [`${line}${step.scribbles === true ? SCRIBBLES : ''}`, ...inner];
}

/** What the client does, with what the actors run indented below it. */
export function operationCode(operation: ProgramOperation): readonly string[] {
  switch (operation.kind) {
    case 'call': {
      const call = callCode(operation.from === undefined ? 'client' : operation.from, operation);
      return [`${call};${operation.scribbles === true ? SCRIBBLES : ''}`, ...calledBlock(operation)];
    }
    case 'hook':
      if (operation.steps.length === 0) return [`// the next ${operation.hook} of ${operation.actor} does nothing`];
      if (operation.hook === 'onEnd') return [`// the next onEnd of ${operation.actor} throws`];
      return block(`the next ${operation.hook} of ${operation.actor} runs`, operation.steps).map((line) => line.slice(2));
    case 'deploy':
      return [`// later activations run version ${operation.version} of the code`];
    case 'relocate':
      return [`client.migrate(actorRef('${operation.actor.replace(':', "', '")}'), '${operation.to}');`];
  }
}
