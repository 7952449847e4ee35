/** Keeps the journal of a search with a budget, for `--resume`. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { UsageError } from '../../../../src/core/usage-error.js';
import { messageOf } from '../../../../src/core/values.js';
import { ignoreInGit } from '../../../files/git-ignore.js';
import { writeWholeSync } from '../../../files/write-whole.js';
import { digestOfData, type Identity } from '../sharing/identity.js';
import { changeSince, filesIn, type Inputs, keyOf, withOutputs } from './inputs.js';
import { JournalFile } from './journal-file.js';
import { Journal } from './journal.js';

/** Not with the results, which CI publishes. */
const DIRECTORY = join('.kelpie-dst', 'resume');
const INPUTS = 'inputs.json';
const RUNS = 'runs';
/** Only the right secret finds this entry. */
const MARK = 'mark';
const FROM_SCRATCH = 'leave out --resume to search from the beginning';

export interface SearchPlace {
  /** The description. */
  readonly file: string;
  readonly out: string;
  /** Of the project, or of its workspace. */
  readonly root: string;
  readonly identity: Identity;
}

export class Resumable {
  readonly journal: Journal | undefined;
  readonly #directory: string;
  readonly #failure: string | undefined;

  /** Throws UsageError if there is nothing to resume. */
  constructor(place: SearchPlace, resumes: boolean) {
    this.#directory = join(DIRECTORY, digestOfData([resolve(place.file), resolve(place.out)]));
    try {
      this.journal = new Journal(resumes ? this.#reopen(place) : this.#create(place));
    } catch (error) {
      if (resumes) throw new UsageError(`--resume: ${messageOf(error)}; ${FROM_SCRATCH}`);
      this.#failure = messageOf(error);
    }
  }

  /** A sentence for a search that has stopped. */
  get advice(): string {
    const failure = this.#failure ?? this.journal?.file.failure;
    return failure === undefined ? 'To go on, run the same command with --resume.' : `It cannot be resumed from here: ${failure}.`;
  }

  /** Call it when the search has ended. */
  remove(): void {
    if (this.journal !== undefined) rmSync(this.#directory, { recursive: true, force: true });
  }

  #create({ root, out, identity }: SearchPlace): JournalFile {
    const inputs = { identity, files: filesIn(root, out) };
    rmSync(this.#directory, { recursive: true, force: true });
    mkdirSync(this.#directory, { recursive: true });
    ignoreInGit(this.#directory, ['*']);
    writeFileSync(join(this.#directory, INPUTS), JSON.stringify(inputs));
    const file = new JournalFile(join(this.#directory, RUNS), keyOf(inputs));
    file.add(MARK, true);
    return file;
  }

  #reopen({ file: description, root, out, identity }: SearchPlace): JournalFile {
    const path = join(this.#directory, INPUTS);
    if (!existsSync(path)) throw new Error(`no search of '${description}' with --budget and the same --out has stopped here`);
    const inputs = JSON.parse(readFileSync(path, 'utf8')) as Inputs;
    const now = { identity, files: filesIn(root, out) };
    const change = changeSince(inputs, now);
    if (change !== undefined) throw new Error(`${change} has changed since the search began`);
    const file = new JournalFile(join(this.#directory, RUNS), keyOf(inputs));
    if (file.get(MARK) === undefined) throw new Error('a variable that the description reads has changed since the search began');
    writeWholeSync(path, JSON.stringify(withOutputs(inputs, now)));
    return file;
  }
}
