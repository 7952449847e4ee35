/** The types of `simTest`, which follow those of Vitest's `test`. */
import type { TestAPI, TestContext, TestOptions } from 'vitest';
import type { Scenario } from '../../../src/core/user-scenario.js';
import type { Sim, SimulationProgram } from '../../../src/simulation-api/sim.js';
import type { CheckOptions } from '../check.js';

/** Vitest's options, such as `retry` and `tags`, apply to the test as a whole. */
export interface SimTestOptions extends CheckOptions, TestOptions {
  /** Real time that the test may take in milliseconds; 120,000 when left out. */
  readonly timeout?: number;
}

/** The argument of a test: `sim`, with Vitest's context and the fixtures. */
export type SimTestContext<Fixtures = object> = Omit<Sim, keyof Fixtures> & FixtureContext<Fixtures>;

type FixtureContext<Fixtures> = TestContext & Fixtures & { readonly sim: Sim };
/** A function or class, whose name the test gets. */
type Named = ((...args: never) => unknown) | (abstract new (...args: never) => unknown);

/** From four overloads on, the compiler explains a mistake only by the last one. */
interface RowTest<Args extends readonly unknown[]> {
  (name: Named, body: (...args: Args) => unknown, timeout?: number): void;
  (name: Named, options: SimTestOptions, body: (...args: Args) => unknown): void;
  (name: string, body: (...args: Args) => unknown, timeout?: number): void;
  (name: string, options: SimTestOptions, body: (...args: Args) => unknown): void;
}

// oxlint-disable-next-line typescript/no-explicit-any -- The compiler cannot know the columns of a template.
type TemplateRow = any;

interface FixtureOptions {
  readonly auto?: boolean;
  readonly injected?: boolean;
  readonly scope?: 'test' | 'file' | 'worker';
}

type Data<Value> = Value extends (...args: never) => unknown ? never : Value;
type Built<Value, Fixtures> = (
  context: FixtureContext<Fixtures>,
  helpers: { onCleanup(this: void, cleanup: () => unknown): void },
) => Value | Promise<Value>;
type Used<Value, Fixtures> = Data<Value> | ((context: FixtureContext<Fixtures>, use: (value: Value) => Promise<void>) => Promise<void>);
type Definitions<Added, Fixtures> = { [Key in keyof Added]: Used<Added[Key], Fixtures> | [Used<Added[Key], Fixtures>, FixtureOptions] };
type Extended<Fixtures, Added> = SimTest<Omit<Fixtures, keyof Added> & Added>;
type SuiteMember = `${'before' | 'after' | 'around'}${'Each' | 'All'}` | 'describe' | 'suite';
type SuiteMembers<Fixtures> = Pick<TestAPI<Fixtures & { readonly sim: Sim }>, SuiteMember & keyof TestAPI>;

/** The members are those of Vitest's `test`. */
export interface SimTest<Fixtures = object> extends SuiteMembers<Fixtures> {
  (scenario: Scenario, options?: SimTestOptions): void;
  (name: string | Named, body?: (sim: SimTestContext<Fixtures>) => unknown, timeout?: number): void;
  (name: Named, options: SimTestOptions, body: (sim: SimTestContext<Fixtures>) => unknown): void;
  (name: string, options: SimTestOptions, body?: (sim: SimTestContext<Fixtures>) => unknown): void;
  (name: string, options: SimTestOptions, program: SimulationProgram): void;
  readonly skip: SimTest<Fixtures>;
  readonly only: SimTest<Fixtures>;
  readonly todo: SimTest<Fixtures>;
  /** Passes if some seed fails. */
  readonly fails: SimTest<Fixtures>;
  readonly concurrent: SimTest<Fixtures>;
  /** Only in Vitest 4. */
  readonly sequential: SimTest<Fixtures>;
  skipIf(condition: unknown): SimTest<Fixtures>;
  runIf(condition: unknown): SimTest<Fixtures>;
  /** The function gets the values of a row, and then `sim` if it has a further parameter. */
  each(table: TemplateStringsArray, ...cells: readonly unknown[]): RowTest<[TemplateRow, SimTestContext]>;
  each<Row extends readonly unknown[] | [unknown]>(
    rows: readonly Row[],
  ): RowTest<number extends Row['length'] ? Row : [...Row, SimTestContext]>;
  each<Row>(rows: readonly Row[]): RowTest<[Row, SimTestContext]>;
  for(table: TemplateStringsArray, ...cells: readonly unknown[]): RowTest<[TemplateRow, SimTestContext<Fixtures>]>;
  for<Row>(rows: readonly Row[]): RowTest<[Row, SimTestContext<Fixtures>]>;
  /** Each run sets the fixtures up, and they may use `sim`. */
  extend<Key extends string, Value>(name: Key, build: Built<Value, Fixtures>): Extended<Fixtures, Record<Key, Value>>;
  extend<Key extends string, Value>(
    name: Key,
    options: FixtureOptions,
    build: Built<Value, Fixtures>,
  ): Extended<Fixtures, Record<Key, Value>>;
  extend<Key extends string, Value>(name: Key, ...value: [Value] | [FixtureOptions, Value]): Extended<Fixtures, Record<Key, Value>>;
  extend<Added extends object>(fixtures: Definitions<Added, Fixtures & Added>): Extended<Fixtures, Added>;
  override<Key extends keyof Fixtures>(name: Key, value: Built<Fixtures[Key], Fixtures> | Data<Fixtures[Key]>): SimTest<Fixtures>;
  override<Key extends keyof Fixtures>(
    name: Key,
    options: FixtureOptions,
    value: Built<Fixtures[Key], Fixtures> | Data<Fixtures[Key]>,
  ): SimTest<Fixtures>;
  override(fixtures: Partial<Definitions<Fixtures, Fixtures>>): SimTest<Fixtures>;
  scoped(fixtures: Partial<Definitions<Fixtures, Fixtures>>): SimTest<Fixtures>;
}
