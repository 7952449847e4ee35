/** `node measure.js INPUT` prints the CPU milliseconds of a passing test at the usual size, and at ten times that. */
import { check } from 'kelpie-dst';
import { inputs } from './inputs.js';

const SEEDS = 2;

const [name] = process.argv.slice(2);
const { size, define } = inputs[name];

async function cpuMs(count) {
  const before = process.cpuUsage();
  await check(define(count), { seeds: SEEDS });
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

// The first test warms the process up.
await cpuMs(size);
console.log(JSON.stringify({ usual: await cpuMs(size), tenfold: await cpuMs(10 * size) }));
