import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { projectWith } from '../../src/node/loader/fixtures/projects.js';
import { MYSQLD } from '../../src/servers/lockstep/programs.js';
import { racesJob, repositoryOf, stormJob, workflowOf } from './workflow.js';

test('packages whose paths give the same name each get a workflow, and keep it', () => {
  const root = projectWith({ '.git/HEAD': '' });
  const written = ['apps/web-api', 'apps/web/api', 'apps/web-api', 'apps/web/api'].map((directory) => {
    const { path, text } = workflowOf(join(root, directory), repositoryOf(join(root, directory)), stormJob());
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return basename(path);
  });
  const names = ['simulation-apps-web-api.yml', 'simulation-apps-web-api-2.yml'];
  expect(written).toEqual([...names, ...names]);
});

test.each([
  [stormJob(), 'npx kelpie-dst storm --budget 10m --out found $TLC'],
  [racesJob('shop #2.races.js'), "npx kelpie-dst races './shop #2.races.js' --budget 20m --out found"],
])('the workflow of $name restores the caches after the installation, and saves them after its command', (job, run) => {
  const root = projectWith({ '.git/HEAD': '', 'pnpm-lock.yaml': '' });
  const project = join(root, 'api');
  const [install, restore, ...rest] = parse(workflowOf(project, repositoryOf(project), job).text).jobs[job.name].steps.slice(2);
  const save = rest.at(-2);
  expect(install.run).toContain('pnpm install');
  expect(rest.slice(0, -2)).toContainEqual({ run, 'working-directory': 'api' });
  expect(restore.with.path.trim().split('\n')).toEqual([
    'api/node_modules/.cache/kelpie-dst*',
    'node_modules/.cache/kelpie-dst*',
    'node_modules/.pnpm/@electric-sql+pglite@*/node_modules/.cache/kelpie-dst*',
    '~/.cache/kelpie-dst',
  ]);
  expect(restore.with.key).toBe(`${restore.with['restore-keys']}\${{ github.sha }}`);
  expect(save.with).toEqual({ path: restore.with.path, key: restore.with.key });
});

test('the workflow and those of this repository use one version of each action', () => {
  const root = projectWith({ '.git/HEAD': '' });
  const own = join(import.meta.dirname, '../../.github/workflows');
  const texts = [
    workflowOf(root, repositoryOf(root), racesJob('shop.races.js', [MYSQLD])).text,
    ...readdirSync(own).map((name) => readFileSync(join(own, name), 'utf8')),
  ];
  const used = [...new Set(texts.join('\n').match(/(?<=uses: )\S+/g))];
  const actions = used.map((one) => one.split('@')[0]);
  expect(actions).toContain('actions/checkout');
  expect(actions).toEqual([...new Set(actions)]);
});

test('the workflow installs a real server before its command', () => {
  const root = projectWith({ '.git/HEAD': '' });
  const { steps } = parse(workflowOf(root, repositoryOf(root), racesJob('shop.races.js', [MYSQLD])).text).jobs.races;
  expect(steps.slice(3, 5)).toEqual([
    { uses: 'mamba-org/setup-micromamba@v3' },
    {
      run: 'micromamba create -y -p ~/mysqld -c conda-forge mysql-server=8.4 && echo "KELPIE_DST_MYSQLD=$HOME/mysqld/bin/mysqld" >> "$GITHUB_ENV"',
    },
  ]);
});

test.each([
  ["it's #1: $HOME", "it's #1: $HOME"],
  ['#a', './#a'],
  ['[id]*', '[[]id][*]'],
  ['null', 'null'],
  ['a:', 'a:'],
  ['a\nb', 'a?b'],
  ['"a\u2028', '"a?'],
])('the name %j stays text', (name, glob) => {
  const root = projectWith({ '.git/HEAD': '', [`${name}/package-lock.json`]: '' });
  const project = join(root, name);
  const { steps } = parse(workflowOf(project, repositoryOf(project), racesJob(`${name}.races.js`)).text).jobs.races;
  const [install, restore, command, , upload] = steps.slice(2);
  expect([install['working-directory'], command['working-directory']]).toEqual([name, name]);
  expect(execFileSync('sh', ['-c', `npx() { printf %s "$3"; }; ${command.run}`], { encoding: 'utf8' })).toBe(`./${name}.races.js`);
  expect([restore.with.path.split('\n')[0], upload.with.path]).toEqual([`${glob}/node_modules/.cache/kelpie-dst*`, `${glob}/found`]);
});

test('GitHub evaluates no expression in a name', () => {
  const root = projectWith({ '.git/HEAD': '' });
  const name = '${{ github.ref }}';
  const { text } = workflowOf(join(root, name), repositoryOf(root), racesJob(`${name}.races.js`));
  expect(text).not.toContain(name);
  expect(parse(text).jobs.races.steps[4]['working-directory']).toBe("${{ '${{' }} github.ref }}");
});

test('a change gets fixed seeds, saved cases and TLC if a simulation has a spec, and only the schedule gets new seeds', () => {
  const root = projectWith({ 'sim/cases/a b.json': '', 'specs/Lock.tla': '' });
  execFileSync('git', ['init', '--quiet'], { cwd: root });
  const { jobs } = parse(workflowOf(root, repositoryOf(root), stormJob()).text);
  const commandsOf = ({ steps }, ownSpecs = []) => {
    const faked = (run) =>
      run
        .replace(/npx kelpie-dst list .*?\| (jq .*?);/, `echo '${JSON.stringify([{ ownSpecs }])}' | $1 > /dev/null;`)
        .replace('npx kelpie-dst', 'echo');
    const script = steps.slice(3).flatMap(({ run }) => (run === undefined ? [] : [faked(run), '. ./variables']));
    const env = { ...process.env, GITHUB_RUN_ID: '7', GITHUB_ENV: 'variables' };
    return execFileSync('sh', ['-ec', [': > variables', ...script].join('\n')], { cwd: root, env, encoding: 'utf8' });
  };
  expect(commandsOf(jobs.storm)).toBe('storm --budget 10m --out found\n');
  execFileSync('git', ['add', '.'], { cwd: root });
  expect(commandsOf(jobs.storm)).not.toContain('tlc');
  expect(commandsOf(jobs.storm, ['Lock'])).toMatch(/install-tlc\nstorm .* --tlc\nreplay sim.cases.a b.json\n$/);
  expect(commandsOf(jobs.search)).toContain('--from 70000 ');
  expect([jobs.storm.if, jobs.search.if]).toEqual(["github.event_name != 'schedule'", "github.event_name == 'schedule'"]);
});

test.each([
  [{ 'node_modules/.modules.yaml': 'packageManager: pnpm@10.34.11\n' }, 'npm install --global pnpm@10 &&'],
  [{ 'node_modules/.modules.yaml': '{\n  "packageManager": "pnpm@12.1.0"\n}' }, 'npm install --global pnpm@12 &&'],
  [{ 'pnpm-lock.yaml': "lockfileVersion: '6.0'\n" }, 'npm install --global pnpm@8 &&'],
  [{ 'package.json': '{ "packageManager": "pnpm@10.1.0" }' }, 'corepack enable &&'],
])('a project with %j installs with its own pnpm', (files, command) => {
  const root = projectWith({ '.git/HEAD': '', 'pnpm-lock.yaml': "lockfileVersion: '9.0'\n", ...files });
  expect(repositoryOf(root).manager.install).toContain(command);
});

test('a job that runs out of time uploads its results', () => {
  const root = projectWith({ '.git/HEAD': '' });
  const { jobs } = parse(workflowOf(root, repositoryOf(root), stormJob()).text);
  expect(Object.values(jobs).map(({ steps }) => steps.at(-1).if)).toEqual(['failure() || cancelled()', 'failure() || cancelled()']);
});

test('a job runs the simulation tests, and uploads the pages of their failures from a hidden directory', () => {
  const root = projectWith({ '.git/HEAD': '', 'apps/web/package.json': '{}' });
  const project = join(root, 'apps/web');
  const { steps } = parse(workflowOf(project, repositoryOf(project), stormJob([], true)).text).jobs.storm;
  expect(steps).toContainEqual({ run: 'npx vitest run sim/ --passWithNoTests', 'working-directory': 'apps/web' });
  expect(steps.at(-1)).toMatchObject({ if: 'failure()', with: { path: 'apps/web/.kelpie-dst/pages', 'include-hidden-files': true } });
});
