/** Follows `$ref` within an OpenAPI document, and into the files beside it. */
import { dirname, resolve } from 'node:path';
import { unescape } from 'node:querystring';
import { isObject, messageOf } from '../../core/values.js';
import { type Fields, fieldsOf, readDocument, Unusable } from './document.js';

/** Ends references that lead to each other. */
const CHAIN_MAX = 50;

interface Source {
  readonly path: string;
  readonly document: unknown;
  /** Schemas by their `$anchor`. */
  readonly anchors: Map<string, unknown>;
}

/** @param fragment a JSON pointer (RFC 6901), or an anchor */
function partOf({ document, anchors }: Source, fragment: string): unknown {
  if (fragment !== '' && !fragment.startsWith('/')) return anchors.get(fragment);
  const names = fragment.split('/').slice(1);
  const keys = names.map((name) => unescape(name).replaceAll('~1', '/').replaceAll('~0', '~'));
  return keys.reduce((at: unknown, key) => (isObject(at) && Object.hasOwn(at, key) ? (at as Fields)[key] : undefined), document);
}

export class References {
  readonly #byPath = new Map<string, Source>();
  /** Where each object with a `$ref` is written. */
  readonly #sourceOf = new Map<object, Source>();
  readonly #targets = new Map<object, unknown>();

  constructor(path: string, document: unknown) {
    this.#add(resolve(path), document);
  }

  /** Fields beside `$ref` win. Throws Unusable. */
  resolved(value: unknown, depth = 0): Fields {
    const fields = fieldsOf(value);
    if (typeof fields['$ref'] !== 'string') return fields;
    if (depth > CHAIN_MAX) throw new Unusable(`its reference ${fields['$ref']} leads back to itself`);
    const { $ref: _reference, ...own } = fields;
    const target = this.resolved(this.targetOf(fields), depth + 1);
    return Object.keys(own).length === 0 ? target : { ...target, ...own };
  }

  /** The same object for all references to it, or the value itself if it is no reference. Throws Unusable. */
  targetOf(value: unknown): unknown {
    const fields = fieldsOf(value);
    const source = this.#sourceOf.get(fields);
    if (source === undefined) return value;
    if (!this.#targets.has(fields)) this.#targets.set(fields, this.#find(String(fields['$ref']), source));
    return this.#targets.get(fields);
  }

  #find(reference: string, from: Source): unknown {
    const [file = '', fragment = ''] = reference.split('#');
    if (/^(?:\w+:|\/\/)/.test(file)) throw new Unusable(`it refers to ${reference}, which is not downloaded; bundle the document`);
    const source = file === '' ? from : this.#open(resolve(dirname(from.path), unescape(file)));
    const target = partOf(source, fragment);
    if (target === undefined) throw new Unusable(`its reference ${reference} leads nowhere`);
    return target;
  }

  #open(path: string): Source {
    try {
      return this.#byPath.get(path) ?? this.#add(path, readDocument(path));
    } catch (error) {
      throw new Unusable(`it refers to another file, and ${messageOf(error)}`);
    }
  }

  #add(path: string, document: unknown): Source {
    const source: Source = { path, document, anchors: new Map() };
    this.#byPath.set(path, source);
    // The loop also visits what it adds, and an object with several aliases only once.
    const parts = new Set([document].filter(isObject));
    for (const part of parts) {
      const { $ref: reference, $anchor: anchor } = fieldsOf(part);
      if (typeof reference === 'string') this.#sourceOf.set(part, source);
      if (typeof anchor === 'string') source.anchors.set(anchor, part);
      for (const inner of Object.values(part)) if (isObject(inner)) parts.add(inner);
    }
    return source;
  }
}
