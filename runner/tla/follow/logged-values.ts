/** Writes logged JSON values in TLA+: as literals, or as patterns that `$Fits` of the generated module compares with a value of the spec. */
import { isObject } from '../../../src/core/values.js';

/** TLC computes with 32 bits. */
const INTEGER_MAX = 2 ** 31 - 1;
const FIELD = /^[A-Za-z]\w*$/;

const ESCAPES: Readonly<Record<string, string>> = { '"': '\\"', '\\': '\\\\', '\n': '\\n', '\t': '\\t', '\r': '\\r', '\f': '\\f' };

/** TLC reads only Latin-1, so no spec has other characters. Equal strings stay equal, and others stay different. */
const stringOf = (text: string): string =>
  `"${text.replaceAll(/["\\]|[^ -~\u00a0-\u00ff]/g, (char) => ESCAPES[char] ?? `\\\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)}"`;

/** A scalar as TLC prints it, without quotes. */
export const scalarText = (scalar: unknown): string => (typeof scalar === 'boolean' ? String(scalar).toUpperCase() : String(scalar));

export const isInteger = (text: string): boolean => /^(?:0|-?[1-9]\d*)$/.test(text) && Math.abs(Number(text)) <= INTEGER_MAX;

export const hasLargeInteger = (value: unknown): boolean =>
  isObject(value) ? Object.values(value).some(hasLargeInteger) : Number.isInteger(value) && !isInteger(String(value));

export const itemsOf = (value: unknown, tag: '$set' | '$fn'): readonly unknown[] | undefined => {
  const items: unknown = isObject(value) ? Reflect.get(value, tag) : undefined;
  return Array.isArray(items) ? items : undefined;
};

/** Throws RangeError for a `$fn` that has something else. */
export function pairsOf(value: object): readonly (readonly [unknown, unknown])[] {
  const pairs = itemsOf(value, '$fn') ?? Object.entries(value);
  if (pairs.every((pair): pair is [unknown, unknown] => Array.isArray(pair) && pair.length === 2)) return pairs;
  throw new RangeError('$fn must be an array of pairs, as in { "$fn": [["key", 1]] }');
}

/** Whether an object stands for a function with these keys and no others. An empty one would otherwise say nothing. */
export const isWhole = (value: object): boolean => itemsOf(value, '$fn') !== undefined || Object.keys(value).length === 0;

/** The exact value. `named` gives the expression for a string or `null` that stands for another value. Throws RangeError. */
export function literalOf(value: unknown, named: (name: string | null) => string | undefined): string {
  const list = (items: readonly unknown[]): string => items.map((item) => literalOf(item, named)).join(', ');
  if (typeof value === 'string' || value === null) return named(value) ?? stringOf(String(value));
  if (Array.isArray(value)) return `<<${list(value)}>>`;
  if (!isObject(value)) return typeof value === 'boolean' || isInteger(scalarText(value)) ? scalarText(value) : stringOf(scalarText(value));
  const members = itemsOf(value, '$set');
  if (members !== undefined) return `{${list(members)}}`;
  const pairs = pairsOf(value);
  const isRecord = pairs.length > 0 && pairs.every(([key]) => typeof key === 'string' && FIELD.test(key) && named(key) === undefined);
  if (isRecord) return `[${pairs.map(([key, field]) => `${String(key)} |-> ${literalOf(field, named)}`).join(', ')}]`;
  return `$Function(<<${list(pairs)}>>)`;
}

/**
 * A tuple whose first item is its kind: `is` with the text of a scalar and, for an integer, its value; `null`; `items` for an array or set; and
 * `fields` or `whole` with the pairs of an object. Throws RangeError.
 */
export function patternOf(value: unknown): string {
  if (value === null) return '<<"null">>';
  const items = Array.isArray(value) ? value : itemsOf(value, '$set');
  if (items !== undefined) return `<<"items", ${patternsOf(items)}>>`;
  if (isObject(value)) return `<<"${isWhole(value) ? 'whole' : 'fields'}", <<${pairsOf(value).map(patternsOf).join(', ')}>>>>`;
  const text = scalarText(value);
  return `<<"is", ${stringOf(text)}${isInteger(text) ? `, ${text}` : ''}>>`;
}

export const patternsOf = (values: readonly unknown[]): string => `<<${values.map((value) => patternOf(value)).join(', ')}>>`;

/** The operators that patterns and literals need. They compare what TLC prints, since `=` is an error for values of different types. */
export const VALUE_OPERATORS = String.raw`
$Function($pairs) == [$x \in {$pairs[$i][1] : $i \in DOMAIN $pairs} |-> $pairs[CHOOSE $i \in DOMAIN $pairs : $pairs[$i][1] = $x][2]]

\* Kuhn's search for a free member. $search has the owner of each member, and the members that it has seen. A set binds a value once.
RECURSIVE $Assign(_, _, _)
$Assign($fitting, $item, $search) ==
    LET $open == $fitting[$item] \ $search.seen
        $free == {$member \in $open : $search.owner[$member] = 0}
        $Taking($member, $after) == [$after EXCEPT !.owner[$member] = $item, !.isFound = TRUE]
        $Moving($member) == {IF $after.isFound THEN $Taking($member, $after) ELSE $Assign($fitting, $item, $after) : $after \in
            UNION {{$Assign($fitting, $search.owner[$member], $next)} : $next \in {[$search EXCEPT !.seen = @ \cup {$member}]}}}
    IN  IF $open = {} THEN $search
        ELSE IF $free # {} THEN $Taking(CHOOSE $member \in $free : TRUE, $search)
        ELSE CHOOSE $result \in $Moving(CHOOSE $member \in $open : TRUE) : TRUE

RECURSIVE $AssignsUpTo(_, _, _)
$AssignsUpTo($fitting, $item, $owner) == IF $item = 0 THEN TRUE ELSE
    \E $after \in {$Assign($fitting, $item, [owner |-> $owner, seen |-> {}, isFound |-> FALSE])} :
        $after.isFound /\ $AssignsUpTo($fitting, $item - 1, $after.owner)

\* Whether each item has a member of its own, and none is left. $fitting has the members that each item matches.
$PairsUp($members, $fitting) ==
    /\ $Sets!Cardinality($members) = $Sets!Cardinality(DOMAIN $fitting)
    /\ \A $member \in $members : \E $i \in DOMAIN $fitting : $member \in $fitting[$i]
    /\ \/ \A $i \in DOMAIN $fitting : $Sets!Cardinality($fitting[$i]) = $Sets!Cardinality({$j \in DOMAIN $fitting : $fitting[$j] = $fitting[$i]})
       \/ $AssignsUpTo($fitting, $Sets!Cardinality($members), [$member \in $members |-> 0])

\* Whether a value matches what was logged of it.
RECURSIVE $Fits(_, _)
$Fits($value, $logged) ==
    LET $text == $TLC!ToString($value)
        $first == $Seq!SubSeq($text, 1, 1)
        $isFunction == $first \in {"<", "(", "["}
        $isSet == $first = "{" \/ \E $i \in 2..$Seq!Len($text) : $first # "\"" /\ $Seq!SubSeq($text, $i, $i) = "."
        $parts == $logged[2]
    IN  IF $logged[1] = "is" THEN (IF $first = "\"" THEN $value = $parts ELSE $text = $parts)
        ELSE IF $logged[1] = "null" THEN $text \in $Nulls
        ELSE IF $logged[1] # "items" THEN
            /\ $isFunction
            /\ \A $i \in DOMAIN $parts : \E $key \in DOMAIN $value : $Fits($key, $parts[$i][1]) /\ $Fits($value[$key], $parts[$i][2])
            /\ $logged[1] = "whole" => \A $key \in DOMAIN $value : \E $i \in DOMAIN $parts : $Fits($key, $parts[$i][1])
        ELSE IF $isFunction THEN
            /\ {$TLC!ToString($key) : $key \in DOMAIN $value} = {$TLC!ToString($i) : $i \in DOMAIN $parts}
            /\ \A $i \in DOMAIN $parts : $Fits($value[$i], $parts[$i])
        ELSE
            /\ $isSet
            /\ \E $fitting \in {$TLC!TLCEval([$i \in DOMAIN $parts |-> {$member \in $value : $Fits($member, $parts[$i])}])} : $PairsUp($value, $fitting)

\* As a condition, in which TLC does not branch.
$AllFit($values, $logged) == IF \A $i \in DOMAIN $logged : $Fits($values[$i], $logged[$i]) THEN TRUE ELSE FALSE
`;
