/**
 * Lines for an application whose logic is in `node_modules`. The line of a statement is then the innermost one on its stack that does more than
 * pass statements on. Drivers and ORMs are known by name, and the application's own helpers by what they send.
 */
import { relative } from 'node:path';
import { type Author, FRAMES_DEEP, PLATFORM, positionOf, SINGLE_MODULE, USER, writerOf } from '../../../src/node/call-sites.js';
import { pathOf } from '../../../src/node/loader/commonjs.js';
import { originalOf } from '../../../src/node/loader/source-positions.js';
import { unguarded } from '../../../src/sim/guard/gate.js';

const CARRIERS = [
  /^(?:pg|pg-.*|postgres|mysql2?|mariadb|slonik|@slonik\/.*|ioredis|iovalkey|redis|@redis\/.*|bull|bullmq|axios|follow-redirects|got|node-fetch|undici)$/,
  /^(?:knex|objection|bookshelf|kysely|drizzle-orm|typeorm|sequelize|sequelize-.*|\.prisma|@(?:sequelize|prisma|mikro-orm)\/.*)$/,
  /^(?:mongodb|bson|mongoose|mongoose-.*|kareem|mquery|monk|papr|@typegoose\/.*|connect-mongo)$/,
  /^(?:graceful-fs|fs-extra|jsonfile|write-file-atomic|atomically|universalify|mkdirp|lockfile|proper-lockfile)$/,
  // A product's own layer over those, such as `@strapi/database` or `@payloadcms/db-postgres`.
  /^@[^/]+\/(?:db|database|orm|drizzle|knex|kysely|mongoose|prisma|sequelize|typeorm)(?:-.*)?$|-(?:db|database|orm)$/,
  // What those, and compiled code, call through.
  /^(?:tarn|generic-pool|retry-as-promised|standard-as-callback|bluebird|lodash|rxjs|tslib|@babel\/runtime|@swc\/helpers|@opentelemetry\/.*)$/,
];
/** A package or a directory in it that connects the application to one of several databases. */
const ADAPTER = /[\\/-](?:adapter|driver|dialect)s?[\\/-](?!.*node_modules)/;

/** By file and package. The code of a thread bounds it. */
const carriers = new Map<string, boolean>();

export const authorOf = (frame: NodeJS.CallSite): Author => writerOf(frame).author;

/** Whether the frame is in a package that only carries calls to a server. */
export function isCarrier(frame: NodeJS.CallSite): boolean {
  const { author, file } = writerOf(frame);
  if (author === USER || author === PLATFORM) return false;
  const key = author + file;
  if (!carriers.has(key)) carriers.set(key, ADAPTER.test(file) || CARRIERS.some((names) => names.test(author)));
  return carriers.get(key) === true;
}

export const isLogic = (frame: NodeJS.CallSite): boolean => authorOf(frame) !== PLATFORM && !isCarrier(frame);

export const functionOf = (frame: NodeJS.CallSite): string =>
  `${frame.getFileName()}:${frame.getEnclosingLineNumber()}:${frame.getEnclosingColumnNumber()}`;

/** The frames of logic. An ORM may call a hook or a patch with no trace of who has called the ORM: that is then known from `earlier`. */
export function logicIn(stack: readonly NodeJS.CallSite[], earlier: readonly NodeJS.CallSite[] = []): readonly NodeJS.CallSite[] {
  const logic = stack.filter(isLogic);
  const isCalledBack = stack.slice(stack.findLastIndex(isLogic)).some(isCarrier);
  if (!isCalledBack) return logic;
  const running = new Set(logic.map(functionOf));
  return [...logic, ...earlier.filter((frame) => !running.has(functionOf(frame)))].slice(0, FRAMES_DEEP);
}

/** As `file:line`, relative to the current directory. */
export const lineOfFrame = (frame: NodeJS.CallSite): string =>
  unguarded(() => {
    const original = originalOf(frame);
    const file = relative(process.cwd(), original?.file ?? pathOf(frame.getFileName() ?? '').replace(SINGLE_MODULE, ''));
    return `${file}:${original === undefined ? frame.getLineNumber() : original.originalLine + 1}`;
  });

/** By position. The code of a thread bounds it. */
const builtLines = new Map<string, string>();

/** Undefined unless the frame is in a file that the project has built with a source map. */
export function builtLineOf(frame: NodeJS.CallSite): string | undefined {
  if (writerOf(frame).file === (frame.getFileName() ?? '')) return undefined;
  const position = positionOf(frame);
  const line = builtLines.get(position) ?? lineOfFrame(frame);
  builtLines.set(position, line);
  return line;
}

/** A statement, a command or a call that the logic of a package has made. */
export interface PackageCall {
  readonly text: string;
  /** Innermost first. */
  readonly lines: readonly string[];
}

/** The verb, and for SQL the first table. For MongoDB, the collection and the method. */
const subjectOf = (text: string): string =>
  `${/\w+(?:\.[\w.]+(?=\())?/.exec(text)?.[0]} ${/\b(?:from|into|update) ([\w."`]+)/i.exec(text)?.[1]}`;

/** A line is a helper if what it sends for one caller has nothing in common with what it sends for another. */
function helpersIn(calls: readonly PackageCall[]): ReadonlySet<string> {
  const subjects = new Map<string, Map<string, Set<string>>>();
  for (const { text, lines } of calls) {
    const subject = subjectOf(text);
    for (const [at, line] of lines.slice(0, -1).entries()) {
      const callers = lines.slice(at + 1).join();
      const byCallers = subjects.get(line) ?? new Map<string, Set<string>>();
      byCallers.set(callers, (byCallers.get(callers) ?? new Set<string>()).add(subject));
      subjects.set(line, byCallers);
    }
  }
  const hasDisjoint = (sets: readonly ReadonlySet<string>[]): boolean =>
    sets.some((one) => sets.some((other) => ![...one].some((subject) => other.has(subject))));
  return new Set([...subjects].filter(([, byCallers]) => hasDisjoint([...byCallers.values()])).map(([line]) => line));
}

/** The line that says most about each call. */
export function tellingLines(calls: readonly PackageCall[]): readonly (string | undefined)[] {
  const helpers = helpersIn(calls);
  return calls.map(({ lines }) => lines.find((line) => !helpers.has(line)) ?? lines[0]);
}
