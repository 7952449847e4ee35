/** A generator of ids: each `generate` returns one. */
import { byValue, hasSucceeded, type WeakChecker, wrongValue } from './weak-checker.js';

export const uniqueIds: WeakChecker = {
  functions: ['generate'],
  takesInitial: false,
  statement: 'no id is generated twice',
  forbids: ['duplicated'],
  findings({ file, invocations }) {
    const ids = byValue(invocations.filter(hasSucceeded), ({ answer }) => {
      if (answer.value === null) throw wrongValue(file, answer, 'the id');
      return answer.value;
    });
    return [...ids]
      .filter(([, own]) => own.length > 1)
      .map(([name, own]) => ({
        kind: 'duplicated',
        value: own[0].answer.value,
        text: `${name} was generated ${own.length} times`,
        invocations: own,
      }));
  },
  whyNothingCompared: ({ invocations }) =>
    invocations.filter(hasSucceeded).length > 1
      ? undefined
      : { reason: 'fewer than two ids were generated', remedy: 'Generate more of them.' },
};
