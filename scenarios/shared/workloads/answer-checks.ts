/**
 * What a request alone says about its answer: its form, and the values that do not depend on other operations. Everything else about answers
 * follows from the history, and models in `invariants/` judge it.
 */
import { isFields } from '../../../invariants/clients/requests/request.js';
import type { TraceValue } from '../../../src/core/ports.js';

/** Says why an answer cannot be right. Undefined if it can be. */
export type AnswerCheck = (answer: TraceValue) => string | undefined;

/** An example of a form: see `hasFormOf`. */
type Form = TraceValue;
/** In a form, an entry of this name stands for any number of entries with any names. */
const ANY_NAME = '*';

const textOf = (value: TraceValue | undefined): string => JSON.stringify(value) ?? 'missing';

/** The answer is this value. */
export const isExactly =
  (value: TraceValue): AnswerCheck =>
  (answer) =>
    textOf(answer) === textOf(value) ? undefined : `it is ${textOf(answer)} and not ${textOf(value)}`;

/** The operation has no right answer, since it must fail. */
export const mustFail: AnswerCheck = () => 'the operation must fail';

/**
 * The answer has exactly the fields of the example, with values of the same types. Elements of a list are like the first one of the example.
 * Numbers are integers.
 */
export const hasFormOf =
  (form: Form): AnswerCheck =>
  (answer) =>
    misfit(form, answer, 'it');

function misfit(form: Form, value: TraceValue | undefined, place: string): string | undefined {
  if (Array.isArray(form)) {
    if (!Array.isArray(value)) return `${place} is ${textOf(value)} and no list`;
    const [element] = form as readonly Form[];
    return element === undefined ? undefined : firstOf(value as readonly TraceValue[], (one, i) => misfit(element, one, `${place}[${i}]`));
  }
  if (isFields(form)) {
    if (!isFields(value)) return `${place} is ${textOf(value)} and has no fields`;
    const any = form[ANY_NAME];
    if (any !== undefined) return firstOf(Object.keys(value), (name) => misfit(any, value[name], `${place}.${name}`));
    const unknown = Object.keys(value).find((name) => !(name in form));
    if (unknown !== undefined) return `${place} has a field ${unknown}`;
    return firstOf(Object.keys(form), (name) => misfit(form[name] as Form, value[name], `${place}.${name}`));
  }
  if (typeof form === 'number') return Number.isSafeInteger(value) ? undefined : `${place} is ${textOf(value)} and no integer`;
  return typeof value === typeof form && (form !== null || value === null) ? undefined : `${place} is ${textOf(value)}`;
}

function firstOf<T>(items: readonly T[], judge: (item: T, index: number) => string | undefined): string | undefined {
  for (const [i, item] of items.entries()) {
    const found = judge(item, i);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** All checks hold. Each may rely on the ones before it. */
export const all =
  (...checks: readonly AnswerCheck[]): AnswerCheck =>
  (answer) =>
    firstOf(checks, (check) => check(answer));

/** The texts in this field are sorted, and none is there twice. */
export const isSorted =
  (field: string): AnswerCheck =>
  (answer) => {
    const texts = isFields(answer) ? (answer[field] as readonly string[]) : [];
    const at = texts.findIndex((text, i) => i > 0 && (texts[i - 1] as string) >= text);
    return at === -1 ? undefined : `${texts[at]} stands after ${texts[at - 1]} in ${field}`;
  };

/** Two fields have the same value, because the actor gets it in two ways. */
export const agree =
  (one: string, other: string): AnswerCheck =>
  (answer) => {
    const fields = isFields(answer) ? answer : {};
    const [a, b] = [textOf(fields[one]), textOf(fields[other])];
    return a === b ? undefined : `${one} is ${a}, and ${other} is ${b}`;
  };
