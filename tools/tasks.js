// `npm run check` and `npm run generate`. A check changes no committed file, and a generator writes some.
// Both take names of tasks. The words after the names go to the last command, and `--help` lists the tasks.
import { spawnSync } from 'node:child_process';

const tool = (name) => `node dist/tools/${name}-main.js`;
const API = 'api-extractor run --config tools/public-types/api-extractor.json --print-api-report-diff';
const BUGS = 'node dist/runner/cli.js bugs --default-storm 1000';

const CHECKS = {
  types: ['the types of the source', 'npm run --silent types'],
  lint: ['the linter', 'npm run --silent lint'],
  format: ['the formatter has nothing to change', 'biome format --error-on-warnings'],
  unused: ['no unused files, exports and packages', 'knip --treat-config-hints-as-errors'],
  package: ['the contents of the package', 'publint --strict'],
  api: ['the public types equal their report', API],
  tests: ['the quick tests, with the import rules', 'npm test --silent --'],
  slow: ['the tests with the tag slow', 'vitest run --mode=samples'],
  verdicts: ['whole searches of races, on recorded runs', 'node tools/test-verdicts.js'],
  bugs: ['the storm of CI finds every known bug', `${BUGS} --from 0 --storms 1`],
  drills: ['30 seeds of each drill pass', tool('drill-check')],
  answers: ['falsified responses are still noticed', `${tool('answers/answers')} --gate`],
  packed: ['the packed package opens what each release has stored', tool('packed-check')],
  causes: ['the report of each known bug shows a step of it', tool('cause-check')],
  invariants: ['each aimed mutant is found by its invariant alone', tool('mutants/aimed/aimed')],
};

/** Later ones read what earlier ones write. */
const GENERATORS = {
  graphs: ['the state graphs in specs/graphs/', tool('graphs')],
  coverage: ['how often storms reach each goal and fire each fault', tool('usual-coverage')],
  faults: ['the measured effects in faults/checked.ts', tool('fault-check')],
  answers: ['one noticed falsification for each field of a response', tool('answers/answers')],
  // After tuning for a miss, choose other first seeds.
  bugs: ['docs/reports/detection.md', `${BUGS} --from 2709050000 --from 2709060000 --out docs/reports/detection.md`],
  verdicts: ['the recorded runs of races', 'node tools/test-verdicts.js --record'],
  transcripts: ['the expected output of commands in tests', 'vitest run --mode=full .transcript.command.test.ts --update'],
  api: ['the report of the public types', `${API} --local`],
  reference: ['the generated pages of docs/reference/', tool('reference')],
  readme: ['the output that the README shows', tool('readme')],
  picture: ['the pictures of pages; needs Chromium', tool('picture')],
};

const GROUPS = {
  check: { tasks: CHECKS, usual: ['types', 'lint', 'format', 'unused', 'package', 'api', 'tests'] },
  generate: { tasks: GENERATORS, usual: Object.keys(GENERATORS) },
};

function run(command, words = []) {
  const [program, ...own] = command.split(' ');
  const { status, error } = spawnSync(program, [...own, ...words], { stdio: 'inherit' });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

const [group, ...given] = process.argv.slice(2);
const { tasks, usual } = GROUPS[group];
// A bare word is a name, so that a misspelled one is refused.
const end = given.findIndex((word) => !/^[a-z]+$/.test(word));
const names = end < 0 ? given : given.slice(0, end);
const words = given.slice(names.length).filter((word) => word !== '--');
const unknown = names.length === 0 ? words[0] : names.find((name) => !Object.hasOwn(tasks, name));
if (unknown !== undefined) {
  if (unknown !== '--help') console.error(`'${unknown}' is no task.`);
  console.error(`npm run ${group} -- [TASK...] [--] [ARGUMENT...]. Without a task, those with a star run.\n`);
  for (const [name, [summary]] of Object.entries(tasks)) console.error(`${usual.includes(name) ? '*' : ' '} ${name.padEnd(12)}${summary}`);
  process.exit(unknown === '--help' ? 0 : 2);
}
for (const name of names.length === 0 ? usual : names) {
  // It returns at once unless a source has changed.
  run('node tools/build.js');
  run(tasks[name][1], name === names.at(-1) ? words : []);
}
