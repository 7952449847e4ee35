/** One input of the benchmark, for `run` and `storm`: `INPUT=stream TIMES=10 npx kelpie-dst run --scenario ./bench/growth/growth.sim.js`. */
import { inputs } from './inputs.js';

const { INPUT = 'timers', TIMES = '1' } = process.env;
const { size, define } = inputs[INPUT];

export default define(size * Number(TIMES));
