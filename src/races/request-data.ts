/** The option `data`: files with the rows or documents on which a request runs. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { UsageError } from '../core/usage-error.js';
import { messageOf } from '../core/values.js';
import { loading } from '../sim/guard/gate.js';
import { decodeText } from '../text/text-file.js';
import type { RacesDefinition } from './definition.js';
import type { RequestFacts } from './observation.js';
import type { Store } from './stores/store.js';
import { noteInput } from '../node/real-inputs.js';

interface DataFile {
  readonly host: string;
  readonly file: string;
  readonly text: string;
}

export class RequestData {
  readonly #entries: ReadonlyMap<string, Readonly<Record<string, string>>>;
  /** The names of the entries without a host. */
  readonly #empty: readonly string[];
  readonly #directory: string;
  readonly #stores: ReadonlyMap<string, Store>;

  /** @param stores by the name of the host */
  constructor({ data = {} }: RacesDefinition, directory: string, stores: ReadonlyMap<string, Store>) {
    this.#entries = new Map(Object.entries(data).filter(([, files]) => Object.keys(files).length > 0));
    this.#empty = Object.keys(data).filter((name) => !this.#entries.has(name));
    this.#directory = directory;
    this.#stores = stores;
  }

  /** Gives each request with an entry its field `data`. Throws UsageError for an unknown request or host, and a missing file. */
  assignedTo(requests: readonly RequestFacts[]): readonly RequestFacts[] {
    const names = requests.map(({ name }) => name);
    const unknown = [...this.#entries.keys(), ...this.#empty].find((name) => !names.includes(name));
    if (unknown !== undefined) throw new UsageError(`'data': there is no request '${unknown}'; choose from ${names.join(', ')}`);
    const owners = new Map<string, string>();
    return requests.map((request) => {
      if (!this.#entries.has(request.name)) return request;
      const content = JSON.stringify(this.#filesOf(request.name).map(({ host, text }) => [host, text]));
      const data = owners.get(content) ?? request.name;
      owners.set(content, data);
      return { ...request, data };
    });
  }

  /** Puts the data of this request into the stores. Throws UsageError. */
  load(name: string): void {
    for (const { host, file, text } of this.#filesOf(name)) {
      try {
        this.#stores.get(host)?.load?.(text);
      } catch (error) {
        throw new UsageError(`'data' of '${name}': ${host} cannot load '${file}': ${messageOf(error)}; correct the file, or the schema`);
      }
    }
  }

  #filesOf(name: string): readonly DataFile[] {
    const entry = this.#entries.get(name);
    if (entry === undefined) throw new UsageError(`the description has no 'data' for '${name}' any more; run 'kelpie-dst races' again`);
    const unknown = Object.keys(entry).find((host) => this.#stores.get(host)?.load === undefined);
    if (unknown !== undefined)
      throw new UsageError(`'data' of '${name}': '${unknown}' is no host with postgres(), mysql() or mongodb(); name one from 'hosts'`);
    const read = (file: string): string => {
      try {
        noteInput(resolve(this.#directory, file));
        return loading(() => decodeText(readFileSync(resolve(this.#directory, file))));
      } catch (error) {
        throw new UsageError(`'data' of '${name}': cannot read '${file}': ${messageOf(error)}; paths are relative to the description`);
      }
    };
    return [...this.#stores.keys()].flatMap((host) => {
      const file = entry[host];
      return file === undefined ? [] : [{ host, file, text: read(file) }];
    });
  }
}
