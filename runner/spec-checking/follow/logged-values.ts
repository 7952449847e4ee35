/** Writes logged JSON values in TLA+: as literals, or as patterns that `$Fits` of the generated module compares with a value of the spec. */
import { isObject } from '../../../src/core/values.js';

/** TLC computes with 32 bits. */
const INTEGER_MAX = 2 ** 31 - 1;
const FIELD = /^[A-Za-z]\w*$/;

/** TLC reads only Latin-1, so no spec has other characters. Equal strings stay equal, and others stay different. */
const stringOf = (text: string): string =>
  `"${text.replaceAll(/["\\]/g, '\\$&').replaceAll(/[^ -~\u00a0-\u00ff]/g, (char) => `\\\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)}"`;

/** Throws RangeError for what TLC has no value for. */
function scalarOf(value: unknown): string {
  if (typeof value === 'boolean') return value ? 'TRUE' : 'FALSE';
  if (Number.isInteger(value) && Math.abs(value as number) <= INTEGER_MAX) return String(value);
  if (typeof value === 'number')
    throw new RangeError(`TLC has only integers of 32 bits, not ${value}; log it as a string, or number such values`);
  throw new RangeError(`TLA+ has no value for ${String(value)}; leave it out, or log the name that the spec has for it`);
}

const itemsOf = (value: unknown, tag: '$set' | '$fn'): readonly unknown[] | undefined => {
  const items: unknown = isObject(value) ? Reflect.get(value, tag) : undefined;
  return Array.isArray(items) ? items : undefined;
};

const pairsOf = (value: object): readonly (readonly [unknown, unknown])[] =>
  (itemsOf(value, '$fn') as readonly (readonly [unknown, unknown])[] | undefined) ?? Object.entries(value);

/** The exact value. `modelValue` gives the name under which the generated module knows a model value. Throws RangeError. */
export function literalOf(value: unknown, modelValue: (name: string) => string | undefined): string {
  const list = (items: readonly unknown[]): string => items.map((item) => literalOf(item, modelValue)).join(', ');
  if (typeof value === 'string') return modelValue(value) ?? stringOf(value);
  if (Array.isArray(value)) return `<<${list(value)}>>`;
  if (!isObject(value)) return scalarOf(value);
  const members = itemsOf(value, '$set');
  if (members !== undefined) return `{${list(members)}}`;
  const pairs = pairsOf(value);
  const isRecord = pairs.length > 0 && pairs.every(([key]) => typeof key === 'string' && FIELD.test(key) && modelValue(key) === undefined);
  if (isRecord) return `[${pairs.map(([key, field]) => `${String(key)} |-> ${literalOf(field, modelValue)}`).join(', ')}]`;
  return `$Function(<<${list(pairs)}>>)`;
}

/** A string for a scalar, `<<"items", <<...>>>>` for an array or set, and `<<"fields", <<...>>>>` with pairs for an object. Throws RangeError. */
export function patternOf(value: unknown): string {
  if (typeof value === 'string') return `<<"is", ${stringOf(value)}>>`;
  const items = Array.isArray(value) ? value : itemsOf(value, '$set');
  if (items !== undefined) return `<<"items", ${patternsOf(items)}>>`;
  if (!isObject(value)) return `<<"is", "${scalarOf(value)}">>`;
  return `<<"fields", <<${pairsOf(value)
    .map((pair) => patternsOf(pair))
    .join(', ')}>>>>`;
}

export const patternsOf = (values: readonly unknown[]): string => `<<${values.map(patternOf).join(', ')}>>`;

/** The operators that patterns and literals need. They compare what TLC prints, since `=` is an error for values of different types. */
export const VALUE_OPERATORS = String.raw`
$Function($pairs) == [$x \in {$pairs[$i][1] : $i \in DOMAIN $pairs} |-> $pairs[CHOOSE $i \in DOMAIN $pairs : $pairs[$i][1] = $x][2]]

\* Whether a value matches what was logged of it.
RECURSIVE $Fits(_, _)
$Fits($value, $logged) ==
    LET $text == $TLC!ToString($value)
        $first == $Seq!SubSeq($text, 1, 1)
        $isFunction == $first \in {"<", "(", "["}
        $isSet == $first = "{" \/ \E $i \in 2..$Seq!Len($text) : $first # "\"" /\ $Seq!SubSeq($text, $i, $i) = "."
        $parts == $logged[2]
    IN  IF $logged[1] = "is" THEN (IF $first = "\"" THEN $value = $parts ELSE $text = $parts)
        ELSE IF $logged[1] = "fields" THEN
            $isFunction /\ \A $i \in DOMAIN $parts : \E $key \in DOMAIN $value : $Fits($key, $parts[$i][1]) /\ $Fits($value[$key], $parts[$i][2])
        ELSE IF $isFunction THEN
            /\ {$TLC!ToString($key) : $key \in DOMAIN $value} = {$TLC!ToString($i) : $i \in DOMAIN $parts}
            /\ \A $i \in DOMAIN $parts : $Fits($value[$i], $parts[$i])
        ELSE
            /\ $isSet
            /\ \A $i \in DOMAIN $parts : \E $member \in $value : $Fits($member, $parts[$i])
            /\ \A $member \in $value : \E $i \in DOMAIN $parts : $Fits($member, $parts[$i])

\* As a condition, in which TLC does not branch.
$AllFit($values, $logged) == IF \A $i \in DOMAIN $logged : $Fits($values[$i], $logged[$i]) THEN TRUE ELSE FALSE
`;
