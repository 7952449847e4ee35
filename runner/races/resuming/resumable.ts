/** Keeps the journal of a search with a budget, for `--resume`. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { UsageError } from '../../../src/core/usage-error.js';
import { messageOf } from '../../../src/core/values.js';
import { projectFolder } from '../../../src/node/loader/project-folder.js';
import { ignoreInGit } from '../../files/git-ignore.js';
import { InputRecord } from '../../campaigns/input-record.js';
import { digestOfData, firstDifference, type Identity } from '../sharing/identity.js';
import { JournalFile } from './journal-file.js';
import { keyOf } from './journal-key.js';
import { Journal } from './journal.js';

/** Not with the results, which CI publishes. */
const DIRECTORY = join('.kelpie-dst', 'resume');
const SETTINGS = 'settings.json';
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
  readonly #inputs: InputRecord;
  readonly #failure: string | undefined;

  /** Throws UsageError if there is nothing to resume. */
  constructor(place: SearchPlace, resumes: boolean) {
    this.#directory = join(DIRECTORY, digestOfData([resolve(place.file), resolve(place.out)]));
    this.#inputs = new InputRecord(this.#directory, place.root);
    try {
      const file = resumes ? this.#reopen(place) : this.#create(place);
      this.journal = new Journal(file, () => this.#noteInputs(file));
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

  /** A failure does not end the search, but no later result is kept. */
  #noteInputs(file: JournalFile): void {
    try {
      this.#inputs.update();
    } catch (error) {
      file.failure ??= messageOf(error);
    }
  }

  #open({ file, root }: SearchPlace): JournalFile {
    const directory = dirname(resolve(file));
    return new JournalFile(join(this.#directory, RUNS), keyOf([directory, projectFolder(directory), root]));
  }

  #create(place: SearchPlace): JournalFile {
    rmSync(this.#directory, { recursive: true, force: true });
    mkdirSync(this.#directory, { recursive: true });
    ignoreInGit(this.#directory, ['*']);
    this.#inputs.begin();
    writeFileSync(join(this.#directory, SETTINGS), JSON.stringify(place.identity));
    const file = this.#open(place);
    file.add(MARK, true);
    return file;
  }

  #reopen(place: SearchPlace): JournalFile {
    const path = join(this.#directory, SETTINGS);
    if (!existsSync(path)) throw new Error(`no search of '${place.file}' with --budget and the same --out has stopped here`);
    const change = this.#inputs.resume()?.what ?? firstDifference(JSON.parse(readFileSync(path, 'utf8')) as Identity, place.identity);
    if (change !== undefined) throw new Error(`${change} has changed since the search began`);
    const file = this.#open(place);
    if (file.get(MARK) === undefined) throw new Error('a file of variables, such as .env, has changed since the search began');
    return file;
  }
}
