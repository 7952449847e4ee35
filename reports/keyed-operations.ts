/**
 * A history records an operation on a key as Jepsen does, such as `read ["x",null] = ["x",11]`. That text is part of trace hashes and
 * signatures, so only reports turn it into `read x -> 11`.
 */
const KEY = String.raw`("[\w.:/-]+"|\d+)`;
const SCALAR = String.raw`(?:"(?:[^"\\]|\\.)*"|[\w.+-]+)`;
const VALUE = String.raw`(${SCALAR}|\[${SCALAR},${SCALAR}\])`;
/** The result follows in a finding after `=`, and in the event of a workload after the node. */
const OPERATION = new RegExp(String.raw`\b(read|write|cas) \[${KEY},${VALUE}\](?:(?: =|( at \S+: ok),) \[\2,${VALUE}\])?`, 'g');
/** A register without keys may hold a pair, but its reads have no input, and its `cas` has no pair in a pair. */
const HAS_KEYS = new RegExp(String.raw`\b(?:read \[${KEY},null\]|cas \[${KEY},\[)`);

/** For text whose operations are known to have keys. */
export function plainOperations(text: string): string {
  return text.replace(OPERATION, (_, name: string, key: string, input: string, place: string | undefined, result: string | undefined) => {
    const call = `${name} ${key.replaceAll('"', '')}${name === 'read' && input === 'null' ? '' : ` ${input}`}`;
    const isEcho = name === 'write' && result === input;
    return `${call}${result === undefined || isEcho ? '' : ` -> ${result}`}${place ?? ''}`;
  });
}

/** What a check has seen. Only the findings of the check for linearizability change. */
export const plainFinding = (check: unknown, seen: string): string =>
  check === 'linearizability' && HAS_KEYS.test(seen) ? plainOperations(seen) : seen;
