/** TLC takes a second to start. So the small models of Kelpie become one spec, whose first step chooses one of them. They share its variables. */
import { lineOf, NO_STEP, stepsOf } from './follow.js';
import { type FollowedSpec, followedSpec } from './followed-spec.js';
import { callText } from './formula.js';
import type { Follower } from './shapes.js';

export interface JoinedSpecs {
  readonly follower: Follower;
  /** Translates an instance of one of the specs, by its position. */
  linesOf(nth: number, lines: string): string;
}

export function joinedSpecs(specs: readonly (readonly [spec: FollowedSpec, instances: readonly string[]])[]): JoinedSpecs {
  const shared = Array.from({ length: Math.max(...specs.map(([{ variables }]) => variables.length)) }, (_, at) => `shared${at}`);
  const parts = specs.flatMap(([{ model, constants, variables, invariants, byName }, instances], nth) => {
    const given = [...constants.map((line) => line.replace('=', '<-')), ...variables.map((name, at) => `${name} <- ${shared[at]}`)];
    const unused = shared.slice(variables.length);
    const lines = new Set(instances.flatMap((instance) => instance.split('\n')));
    const actions = [...new Set([...lines].flatMap(stepsOf).flatMap(({ action = NO_STEP }) => (action === NO_STEP ? [] : action)))].map(
      (action) => {
        const args = byName.get(action)?.parameters.map((_, at) => `argument${at}`) ?? [];
        return `${callText(`M${nth}_${action}`, args)} == ${callText(`M${nth}!${action}`, args)} /\\ UNCHANGED <<${['model', ...unused].join(', ')}>> /\\ Holds${nth}'`;
      },
    );
    return [
      `M${nth} == INSTANCE ${model.module} WITH ${given.join(', ')}`,
      `Holds${nth} == ${invariants.map(({ name }) => `M${nth}!${name}`).join(' /\\ ')}`,
      `Init${nth} == ${[`model = ${nth}`, `M${nth}!Init`, ...unused.map((name) => `${name} = 0`)].join(' /\\ ')}`,
      `Choose${nth} == model = ${nth} /\\ Holds${nth} = TRUE /\\ UNCHANGED <<model, ${shared.join(', ')}>>`,
      ...actions.map((action) => `${action} = TRUE`),
    ];
  });
  const init = specs.map((_, nth) => `Init${nth}`).join(' \\/ ');
  const source = `---- MODULE KelpieModels ----\nVARIABLES model, ${shared.join(', ')}\n${parts.join('\n')}\nInit == ${init}\nNext == FALSE\n====\n`;
  const others = specs.map(([{ model }]) => model);
  const spec = followedSpec({ module: 'KelpieModels', source, configName: 'KelpieModels.cfg', config: 'INIT Init\nNEXT Next\n', others });
  const translated = (nth: number, line: string): string =>
    lineOf(
      stepsOf(line).map(({ action, args = [], state = {} }) => ({
        action: action === NO_STEP ? action : `M${nth}_${action}`,
        args,
        state: Object.fromEntries(
          Object.entries(state).map(([name, value]) => [`shared${specs[nth]?.[0].variables.indexOf(name)}`, value]),
        ),
      })),
    );
  return {
    follower: { spec, hidden: [], isExact: true },
    linesOf: (nth, lines) => [lineOf([{ action: `Choose${nth}` }]), ...lines.split('\n').map((line) => translated(nth, line))].join('\n'),
  };
}
