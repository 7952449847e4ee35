/**
 * The structured clone of a message between simulated threads. The platform cannot clone simulated ports, and gives shared memory a new object,
 * by which a waiting thread could not be found. Both are taken out before, and put back afterwards.
 */

const PLACE = 'kelpie-dst.place';

/** Memory that a message has carried, so that another thread may have it. */
const sent = new WeakSet<object>();

export const wasSent = (memory: object): boolean => sent.has(memory);

function sharedMemoryOf(value: object): object | undefined {
  const memory = ArrayBuffer.isView(value) ? value.buffer : value;
  return Object.prototype.toString.call(memory) === '[object SharedArrayBuffer]' ? memory : undefined;
}

const isRecord = (value: object): boolean => Array.isArray(value) || Object.prototype.toString.call(value) === '[object Object]';

function contains(root: unknown, matches: (value: object) => boolean): boolean {
  const seen = new Set([root]);
  for (const value of seen) {
    if (typeof value !== 'object' || value === null) continue;
    if (matches(value)) return true;
    const members = value instanceof Map || value instanceof Set ? value.entries() : isRecord(value) ? Object.values(value) : [];
    for (const member of members) if (typeof member === 'object') seen.add(member);
  }
  return false;
}

/** A copy of the containers, in which each object is replaced for which `replacement` returns another. */
function replaced(root: unknown, replacement: (value: object) => object | undefined): unknown {
  const copies = new Map<object, object>();
  const copyOf = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    const known = copies.get(value) ?? replacement(value);
    if (known === undefined && !(value instanceof Map || value instanceof Set || isRecord(value))) return value;
    const copy = known ?? (value instanceof Map ? new Map() : value instanceof Set ? new Set() : Array.isArray(value) ? [] : {});
    copies.set(value, copy);
    if (known !== undefined) return known;
    if (value instanceof Map) for (const [key, member] of value) (copy as Map<unknown, unknown>).set(copyOf(key), copyOf(member));
    else if (value instanceof Set) for (const member of value) (copy as Set<unknown>).add(copyOf(member));
    else for (const [key, member] of Object.entries(value)) Reflect.set(copy, key, copyOf(member));
    return copy;
  };
  return copyOf(root);
}

/**
 * Clones a message, and returns the function that finishes it where it arrives.
 * @param isPort which objects are not cloned. The returned function gets a function that makes their counterparts.
 */
export function packed(
  message: unknown,
  transfer: readonly unknown[],
  isPort: (value: object) => boolean,
): (counterpart: (port: object) => object) => unknown {
  const isKept = (value: object): boolean => isPort(value) || sharedMemoryOf(value) !== undefined;
  const kept: object[] = [];
  const place = (value: object): object | undefined => (isKept(value) ? { [PLACE]: kept.push(value) - 1 } : undefined);
  const copy = structuredClone(contains(message, isKept) ? replaced(message, place) : message, { transfer: transfer as ArrayBuffer[] });
  for (const value of kept) {
    if (!isPort(value)) sent.add(sharedMemoryOf(value) ?? value);
  }
  return (counterpart) => {
    const original = (value: object): object | undefined => {
      const found = PLACE in value ? kept[value[PLACE] as number] : undefined;
      return found !== undefined && isPort(found) ? counterpart(found) : found;
    };
    return kept.length === 0 ? copy : replaced(copy, original);
  };
}
