/**
 * Replaces properties of shared objects (the global object, built-in modules, prototypes) and restores them exactly: the same descriptors
 * with the same identities. A replacement is created once and reused while the original stays the same, because a storm swaps several
 * hundred properties for every run.
 */

/** One property to replace. */
export interface Entry {
  readonly key: PropertyKey;
  /** The replacement of `original`, or undefined if there is nothing to replace. */
  replace(original: PropertyDescriptor): PropertyDescriptor | undefined;
  /** For a property that the object inherits: a property to define on the object itself, which is deleted again to restore it. */
  cover?(): PropertyDescriptor;
  /** True if the replacement is a getter that gives each process its own value. */
  readonly isPerProcess?: boolean;
}

/** The properties of one object. */
export interface Section {
  /** The name of the object in error messages: `fs`, `Date.prototype`. */
  readonly name: string;
  /** The current object, since a test runner may have replaced it. Undefined where the platform has none. */
  locate(): object | undefined;
  /** Called once for each object that `locate` returns. */
  entries(target: object): readonly Entry[];
}

interface Slot {
  readonly entry: Entry;
  original: PropertyDescriptor | undefined;
  replacement: PropertyDescriptor | undefined;
}

interface Place {
  readonly section: Section;
  target: object | undefined;
  slots: readonly Slot[];
}

interface Swapped {
  readonly name: string;
  readonly target: object;
  readonly slot: Slot;
}

/** A fixed list of sections that are replaced and restored together. */
export class Swap {
  readonly #places: readonly Place[];
  /** The replaced properties, in order; undefined if none are. */
  #swapped: Swapped[] | undefined;

  constructor(sections: readonly Section[]) {
    this.#places = sections.map((section) => ({ section, target: undefined, slots: [] }));
  }

  /** Puts the replacements in place. If a property cannot be replaced, it restores the others and throws. */
  put(): void {
    if (this.#swapped !== undefined) throw new Error('put was called twice: the properties are swapped already; call putBack first');
    this.#swapped = [];
    try {
      for (const place of this.#places) this.#putPlace(place, this.#swapped);
    } catch (error) {
      this.putBack();
      throw error;
    }
  }

  /**
   * Replaces again each property that has its original back, as after a test runner restored what it had mocked. Returns whether there was one.
   * Throws if it is read-only by now. A property with any other value stays: packages wrap the replacement, and still call it.
   */
  renew(): boolean {
    let wasUndone = false;
    for (const { name, target, slot } of this.#swapped ?? []) {
      const { original, replacement, entry } = slot;
      const now = Reflect.getOwnPropertyDescriptor(target, entry.key);
      if (replacement === undefined || now?.value !== original?.value || now?.get !== original?.get) continue;
      if (now?.value === replacement.value && now?.get === replacement.get) continue;
      if (!Reflect.defineProperty(target, entry.key, replacement)) throw readOnly(name, entry.key);
      wasUndone = true;
    }
    return wasUndone;
  }

  /**
   * Replaces again each per-process property that has become a plain value, which all processes would share. A test causes that when it uses a
   * package such as @hono/node-server, which redefines `Response`. Code outside of simulated processes keeps the new value.
   */
  renewGetters(): void {
    for (const { target, slot } of this.#swapped ?? []) {
      const { entry } = slot;
      if (entry.isPerProcess !== true) continue;
      const now = Reflect.getOwnPropertyDescriptor(target, entry.key);
      if (now !== undefined && now.get === undefined) Reflect.defineProperty(target, entry.key, entry.replace(now) ?? now);
    }
  }

  /**
   * Restores the originals in reverse order. Values that were assigned to these properties meanwhile are lost. Does nothing when nothing is
   * replaced. If properties were made read-only meanwhile, the others are restored and an error names these.
   */
  putBack(): void {
    const swapped = this.#swapped ?? [];
    this.#swapped = undefined;
    const stuck: string[] = [];
    for (let index = swapped.length - 1; index >= 0; index--) {
      const item = swapped[index];
      if (item === undefined) continue;
      const { key } = item.slot.entry;
      const { original } = item.slot;
      const done = original === undefined ? Reflect.deleteProperty(item.target, key) : Reflect.defineProperty(item.target, key, original);
      if (!done) stuck.push(`${item.name}.${String(key)}`);
    }
    if (stuck.length > 0) {
      throw new Error(
        `could not restore ${stuck.join(', ')}: the simulated program made it read-only (Object.freeze?); it stays guarded in this thread`,
      );
    }
  }

  #putPlace(place: Place, swapped: Swapped[]): void {
    const target = place.section.locate();
    if (target === undefined) return;
    if (target !== place.target) {
      place.target = target;
      place.slots = place.section.entries(target).map((entry) => ({ entry, original: undefined, replacement: undefined }));
    }
    for (const slot of place.slots) {
      const now = Reflect.getOwnPropertyDescriptor(target, slot.entry.key);
      if (now === undefined) {
        slot.original = undefined;
        slot.replacement = slot.entry.cover?.();
      } else if (!same(now, slot.original)) {
        slot.original = now;
        slot.replacement = slot.entry.replace(now);
      }
      if (slot.replacement === undefined) continue;
      if (!Reflect.defineProperty(target, slot.entry.key, slot.replacement)) throw readOnly(place.section.name, slot.entry.key);
      swapped.push({ name: place.section.name, target, slot });
    }
  }
}

const readOnly = (name: string, key: PropertyKey): Error =>
  new Error(`cannot guard ${name}.${String(key)}: the property is read-only (frozen by the host?); simulate before freezing it`);

function same(a: PropertyDescriptor, b: PropertyDescriptor | undefined): boolean {
  return (
    b !== undefined &&
    a.value === b.value &&
    a.get === b.get &&
    a.set === b.set &&
    a.writable === b.writable &&
    a.enumerable === b.enumerable &&
    a.configurable === b.configurable
  );
}
