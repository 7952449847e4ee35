import { describe, expect, test } from 'vitest';
import { judgeOf, type Line } from '../fixtures/judge.js';
import { mapping } from './mapping.js';

const judge = await judgeOf(mapping);

type State = 'left' | 'joining' | 'active' | 'leaving' | 'failed';

const boots = (...nodes: readonly string[]): Line[] => [
  ...nodes.map((node): Line => [node, { type: 'boot', reason: 'start' }]),
  ['', { type: 'phase', phase: 'chaos' }],
];
let version = 0;
const change = (by: string, member: string, from: State, to: State, term = 1, at = ++version, nodeLife = 1): Line => [
  by,
  { type: 'member.state', member, nodeLife, from, to, by, term, version: at },
];
const found = (node: string): Line[] => [change(node, node, 'left', 'joining'), change(node, node, 'joining', 'active')];
const accept = (by: string, node: string, from: State = 'left', nodeLife = 1): Line =>
  change(by, node, from, 'joining', 1, ++version, nodeLife);
const activate = (node: string): Line => change(node, node, 'joining', 'active');
const resume = (node: string, from: State = 'active'): Line[] => [
  change(node, node, from, 'failed'),
  change(node, node, 'failed', 'joining'),
];
const elect = (node: string, term = 1, reached = 2, voters = 3): Line => [
  node,
  { type: 'primary.elect', term, nodeLife: 1, reached, voters, version: ++version },
];
/** The node takes the cluster over from these members. */
const takeOver = (node: string, members: readonly string[], term = 2, nodeLife = 1): Line[] => {
  const at = ++version;
  return [
    [
      node,
      {
        type: 'primary.takeover',
        term,
        nodeLife,
        members: members.map((member) => ({ node: member, nodeLife: 1 })),
        silentSince: 0,
        version: at,
      },
    ],
    ...members.map((member) => change(node, member, 'active', 'failed', term, at)),
    change(node, node, 'left', 'joining', term, at, nodeLife),
    change(node, node, 'joining', 'active', term, at, nodeLife),
  ];
};
const view = (node: string, term: number, members: readonly (readonly [string, State])[]): Line => [
  node,
  {
    type: 'primary.view',
    term,
    viewVersion: 1,
    members: members.map(([member, state]) => ({ node: member, nodeLife: 1, state })),
    failovers: [],
  },
];
const stepDown = (node: string, why: 'no-majority' | 'deposed' | 'leaving', term = 1): Line => [
  node,
  { type: 'primary.stepdown', term, why, version: ++version },
];
const deposed = (node: string): Line => [node, { type: 'member.deposed', nodeLife: 1, actors: 0 }];
const kill = (node: string): Line => [node, { type: 'kill', reason: 'test' }];

/** Three members with the primary A. */
const trio = (): Line[] => [
  ...boots('A', 'B', 'C'),
  ...found('A'),
  elect('A', 1, 1, 1),
  accept('A', 'B'),
  activate('B'),
  accept('B', 'C'),
  activate('C'),
];

test('an admitted node may become active and die before its event', () => {
  const sentAndDied = [...boots('A', 'B'), ...found('A'), elect('A', 1, 1, 1), accept('A', 'B'), kill('B')];
  expect(judge([...sentAndDied, ...resume('B'), activate('B')])).toBe('accepted');
  expect(judge([...sentAndDied, kill('B'), ...resume('B'), activate('B')])).toBe('accepted');
});

test('a view may show an activation before its event', () => {
  const shown = [
    ...boots('A', 'B', 'C'),
    ...found('A'),
    elect('A', 1, 1, 1),
    accept('A', 'B'),
    view('A', 1, [
      ['A', 'active'],
      ['B', 'active'],
    ]),
  ];
  expect(judge([...shown, activate('B'), accept('B', 'C')])).toBe('accepted');
  expect(judge([...shown, accept('B', 'C'), activate('B'), kill('B'), ...resume('B')])).toBe('accepted');
});

test('a node may learn of its failure before the event of the failure', () => {
  const events = [deposed('B'), change('A', 'B', 'active', 'failed'), accept('A', 'B', 'failed'), activate('B')];
  expect(judge([...trio(), ...events])).toBe('accepted');
});

test('a failure without an event is not judged after its primary has lost the role', () => {
  const untold = /^left: a former primary marked a member failed without an event$/;
  const cameBack = [...trio(), kill('A'), ...resume('A'), activate('A')];
  expect(judge([...cameBack, deposed('C')])).toMatch(untold);
  expect(judge([...trio(), stepDown('A', 'no-majority'), deposed('C')])).toMatch(untold);
  expect(judge([...trio(), change('A', 'A', 'active', 'leaving'), accept('B', 'C', 'failed')])).toMatch(untold);
  // A newer primary may have marked it failed.
  expect(judge([...cameBack, elect('B', 2), deposed('C')])).toBe('accepted');
});

test('a node that the last member admitted without an event is not taken for a founder', () => {
  const alone = [...boots('A', 'B', 'C'), ...found('C')];
  const left = [change('C', 'C', 'active', 'leaving'), change('C', 'C', 'leaving', 'left')];
  expect(judge([...alone, ...left, activate('A')])).toBe('left: a former member admitted a node without an event');
});

test('an admission without an event is not judged after its author has ceased to be an active member', () => {
  const alone = [...trio(), kill('B'), change('A', 'B', 'active', 'failed')];
  const left = [change('C', 'C', 'active', 'leaving'), change('C', 'C', 'leaving', 'left')];
  const back = [kill('A'), ...resume('A')];
  expect(judge([...alone, ...left, ...back, ...resume('C', 'joining')])).toMatch(
    /^left: a former member admitted a node without an event$/,
  );
  // No member can have admitted it.
  expect(judge([...alone, ...back, ...left, ...resume('C', 'joining')])).toMatch(/^member.state: n\d has changed from left to joining$/);
});

test('a view shows a failure whose response was lost', () => {
  const saw = [...trio(), kill('C'), view('A', 1, [['C', 'failed']])];
  expect(judge([...saw, change('A', 'A', 'active', 'leaving'), accept('B', 'C', 'failed'), activate('C')])).toBe('accepted');
  // The event of the failure may still follow once.
  expect(judge([...saw, change('A', 'C', 'active', 'failed'), accept('A', 'C', 'failed')])).toBe('accepted');
  const joining = [...boots('A', 'B', 'C'), ...found('A'), elect('A', 1, 1, 1), accept('A', 'C'), activate('C'), accept('A', 'B')];
  const leaves = change('A', 'A', 'active', 'leaving');
  expect(judge([...joining, view('A', 1, [['B', 'failed']]), leaves, accept('C', 'B', 'failed')])).toBe('accepted');
  // A primary cannot mark itself failed.
  expect(judge([...trio(), view('A', 1, [['A', 'failed']])])).toMatch(/^primary.view: n\d has changed from active to failed$/);
  // A state of an earlier registration in a view is outdated.
  const back = [...trio(), kill('C'), change('A', 'C', 'active', 'failed'), accept('A', 'C', 'failed', 2), view('A', 1, [['C', 'failed']])];
  expect(judge([...back, change('C', 'C', 'joining', 'active', 1, ++version, 2)])).toBe('accepted');
});

test('a node may replace a registration several times with unknown outcomes', () => {
  const unsure = (from: State, to: State, nodeLife: number): Line => [
    'B',
    { type: 'member.state', member: 'B', nodeLife, from, to, by: 'B', term: 1, version: -1 },
  ];
  const again = (nodeLife: number): Line[] => [unsure('active', 'failed', nodeLife - 1), unsure('failed', 'joining', nodeLife)];
  const active: Line = [
    'B',
    { type: 'member.state', member: 'B', nodeLife: 3, from: 'joining', to: 'active', by: 'B', term: 1, version: 90 },
  ];
  expect(judge([...trio(), kill('B'), ...again(2), kill('B'), ...again(3), active, kill('B'), ...again(4)])).toBe('accepted');
  expect(judge([...trio(), kill('B'), ...again(2), ...again(2), kill('B'), ...again(3), active, kill('B'), ...again(4)])).toBe('accepted');
});

test('the event of a failure may follow the next election', () => {
  const failed = ++version;
  const late = (at: number): readonly Line[] => [...trio(), kill('C'), elect('B', 2), change('A', 'C', 'active', 'failed', 1, at)];
  expect(judge([...late(failed), accept('B', 'C', 'failed'), activate('C')])).toBe('accepted');
  expect(judge([...late(failed), stepDown('B', 'no-majority', 2), elect('A', 3)])).toBe('accepted');
  // The outcome of the failure may also be unknown.
  expect(judge([...late(-1), accept('B', 'C', 'failed'), activate('C')])).toBe('accepted');
});

test('a former primary cannot mark a member failed', () => {
  const after = [...trio(), kill('C'), elect('B', 2), change('A', 'C', 'active', 'failed', 1)];
  expect(judge(after)).toMatch(/^member.state: FailMember/);
});

test('a primary may step down with a lost response and learn of it later', () => {
  expect(judge([...trio(), stepDown('A', 'deposed'), elect('B', 2)])).toBe('accepted');
});

test('a cluster may be founded with a lost response', () => {
  expect(judge([...boots('A', 'B', 'C'), elect('A', 1, 1, 1)])).toBe('accepted');
  expect(judge([...boots('A', 'B', 'C'), kill('A'), ...resume('A'), activate('A')])).toBe('accepted');
});

describe('events of three members that the spec allows:', () => {
  test.each<readonly [string, () => readonly Line[]]>([
    ['one node founds the cluster and admits the others', () => trio()],
    [
      'a member leaves and returns',
      () => [...trio(), change('B', 'B', 'active', 'leaving'), change('B', 'B', 'leaving', 'left'), accept('A', 'B'), activate('B')],
    ],
    [
      'a member dies and is marked failed',
      () => [...trio(), kill('C'), change('A', 'C', 'active', 'failed'), accept('A', 'C', 'failed'), activate('C')],
    ],
    ['a member dies and returns before that', () => [...trio(), kill('C'), ...resume('C'), activate('C')]],
    [
      'a member is cut off, marked failed, and learns of it',
      () => [...trio(), change('A', 'C', 'active', 'failed'), deposed('C'), accept('B', 'C', 'failed'), activate('C')],
    ],
    ['the primary dies, and another node is elected', () => [...trio(), kill('A'), elect('B', 2), change('B', 'A', 'active', 'failed', 2)]],
    ['the primary loses its majority', () => [...trio(), stepDown('A', 'no-majority'), elect('B', 2)]],
    [
      'the same after changes of the view',
      () => [
        ...trio(),
        kill('B'),
        change('C', 'C', 'active', 'leaving'),
        change('A', 'B', 'active', 'failed'),
        change('C', 'C', 'leaving', 'left'),
        stepDown('A', 'no-majority'),
      ],
    ],
    ['another node is elected, and the primary learns of it', () => [...trio(), elect('B', 2), stepDown('A', 'deposed')]],
    [
      'an election after a change of the view, while the previous primary answers again',
      () => [...trio(), change('A', 'C', 'active', 'failed'), elect('B', 2, 2, 2), stepDown('A', 'deposed'), deposed('C')],
    ],
    [
      'a failure whose event follows the next election, and the member knows of it before',
      () => {
        const early = ++version;
        return [
          ...trio(),
          kill('A'),
          deposed('C'),
          elect('B', 2),
          change('A', 'C', 'active', 'failed', 1, early),
          accept('B', 'C', 'failed'),
        ];
      },
    ],
    ['the primary leaves', () => [...trio(), change('A', 'A', 'active', 'leaving'), stepDown('A', 'leaving'), elect('C', 2)]],
    [
      'a node leaves before it takes part',
      () => [...trio(), kill('C'), ...resume('C'), change('C', 'C', 'joining', 'leaving'), change('C', 'C', 'leaving', 'left')],
    ],
    [
      'the only member dies, and another node takes the cluster over',
      () => [
        ...boots('A', 'B', 'C'),
        ...found('A'),
        elect('A', 1, 1, 1),
        kill('A'),
        ...takeOver('B', ['A']),
        accept('B', 'A', 'failed'),
        activate('A'),
        change('B', 'B', 'active', 'leaving', 2),
      ],
    ],
    [
      'members that were paused learn that the cluster was taken over',
      () => [
        ...trio(),
        change('C', 'C', 'active', 'leaving'),
        change('C', 'C', 'leaving', 'left'),
        ...takeOver('C', ['A', 'B'], 2, 2),
        deposed('A'),
        stepDown('A', 'deposed'),
        deposed('B'),
        accept('C', 'B', 'failed', 2),
      ],
    ],
    [
      'a takeover by a node whose earlier process died as it left',
      () => [...trio(), change('C', 'C', 'active', 'leaving'), kill('C'), kill('A'), kill('B'), ...takeOver('C', ['A', 'B'], 2, 2)],
    ],
    [
      'a takeover without an event',
      () => [
        ...boots('A', 'B', 'C'),
        ...found('A'),
        elect('A', 1, 1, 1),
        kill('A'),
        kill('B'),
        ...resume('B'),
        activate('B'),
        accept('B', 'A', 'failed'),
      ],
    ],
    ['an admission without an event', () => [...boots('A', 'B', 'C'), ...found('A'), kill('A'), activate('B')]],
    [
      'an admission with a late event',
      () => {
        const early = ++version;
        return [...boots('A', 'B', 'C'), ...found('A'), activate('B'), change('A', 'B', 'left', 'joining', 1, early)];
      },
    ],
    ['an election without an event', () => [...trio(), kill('A'), elect('B', 3)]],
    ['an election that a view shows', () => [...trio(), kill('A'), view('B', 2, []), change('B', 'A', 'active', 'failed', 2)]],
    ['an election with a late event', () => [...trio(), kill('A'), elect('C', 3), elect('B', 2)]],
  ])('%s', (_, make) => {
    expect(judge(make())).toBe('accepted');
  });
});

describe('events of five members that the spec allows:', () => {
  const five = (): Line[] => [
    ...boots('A', 'B', 'C', 'D', 'E'),
    ...found('A'),
    elect('A', 1, 1, 1),
    ...['B', 'C', 'D', 'E'].flatMap((node) => [accept('A', node), activate(node)]),
  ];
  test.each<readonly [string, () => readonly Line[]]>([
    [
      'two members die, and the others elect a primary',
      () => [
        ...five(),
        kill('A'),
        kill('B'),
        elect('C', 2, 3, 5),
        change('C', 'A', 'active', 'failed', 2),
        change('C', 'B', 'active', 'failed', 2),
      ],
    ],
    [
      'one node takes the cluster over from all others',
      () => [
        ...five(),
        change('E', 'E', 'active', 'leaving'),
        change('E', 'E', 'leaving', 'left'),
        ...['A', 'B', 'C', 'D'].map(kill),
        ...takeOver('E', ['A', 'B', 'C', 'D'], 2, 2),
        accept('E', 'A', 'failed', 2),
      ],
    ],
    [
      'a primary steps down without a majority',
      () => [...five(), stepDown('A', 'no-majority'), elect('D', 2, 3, 5), stepDown('D', 'no-majority', 2)],
    ],
  ])('%s', (_, make) => {
    expect(judge(make())).toBe('accepted');
  });

  test('a minority cannot elect a primary', () => {
    expect(judge([...five(), kill('A'), elect('C', 2, 2, 5)])).toMatch(/^primary.elect: n\d is elected by a minority$/);
  });

  test('clusters with a late node are not judged', () => {
    const late: Line = ['F', { type: 'node.register', nodeLife: 1, capacity: 9, version: 1 }];
    expect(judge([...five(), late])).toBe('left: a node joined after the start');
  });
});

describe('events of members that the spec rejects:', () => {
  test.each<readonly [string, () => readonly Line[], RegExp]>([
    ['a second cluster', () => [...trio(), ...resume('B', 'left')], /^member.state: /],
    ['a second activation', () => [...trio(), activate('C'), activate('C')], /^member.state: /],
    ['a node that replaces its registration while it takes part', () => [...trio(), ...resume('B')], /^member.state: Resume/],
    [
      'a failure by a node that is not primary',
      () => [...trio(), kill('C'), change('B', 'C', 'active', 'failed')],
      /^member.state: FailMember/,
    ],
    [
      'a failure by a former primary',
      () => [...trio(), elect('B', 2), change('A', 'C', 'active', 'failed', 1)],
      /^member.state: FailMember/,
    ],
    [
      'the same, and the member knows of it before',
      () => [...trio(), elect('B', 2), deposed('C'), change('A', 'C', 'active', 'failed', 1)],
      /^member.state: FailMember/,
    ],
    [
      'an election by a minority after a change of the view',
      () => [...trio(), change('A', 'C', 'active', 'failed'), elect('B', 2, 1, 2)],
      /^primary.elect: n\d is elected by a minority$/,
    ],
    [
      'an election of a failed member with earlier votes',
      () => [...trio(), elect('B', 2), change('B', 'C', 'active', 'failed', 2), elect('C', 3)],
      /^primary.elect: /,
    ],
    ['a takeover by a member', () => [...trio(), kill('A'), kill('B'), ...takeOver('C', ['A', 'B'])], /^primary.takeover: TakeOver/],
    ['an election of a failed member', () => [...trio(), change('A', 'C', 'active', 'failed'), elect('C', 2)], /^primary.elect: /],
    [
      'a failure by a primary that has stepped down',
      () => [...trio(), stepDown('A', 'no-majority'), change('A', 'C', 'active', 'failed')],
      /^member.state: FailMember/,
    ],
    [
      'a failed node that no member can have marked failed',
      () => [...boots('A', 'B', 'C'), deposed('C')],
      /^member.deposed: n\d has changed from joining to failed$/,
    ],
  ])('%s', (_, make, seen) => {
    expect(judge(make())).toMatch(seen);
  });

  test('the bug ElectWithoutQuorum: a minority elects a primary', () => {
    expect(judge([...trio(), elect('C', 2, 1, 3)])).toMatch(/^primary.elect: n\d is elected by a minority$/);
  });

  test('the bug JoinUnasked: a node takes part without admission', () => {
    const alone = [...boots('A', 'B', 'C'), ...found('A'), activate('B')];
    // A member may have admitted it without an event. The bug shows only if no node can have done so.
    expect(judge(alone)).toBe('accepted');
    expect(judge([...boots('A', 'B', 'C'), activate('B')])).toMatch(/^member.state: Activate n\d$/);
  });

  test('the bug LeaveAsPrimary: a node that has left is still primary', () => {
    const gone = [...trio(), change('A', 'A', 'active', 'leaving'), change('A', 'C', 'active', 'failed')];
    expect(judge(gone)).toMatch(/^member.state: FailMember/);
  });

  test('the bug TakeOverUnwatched: a former primary, which lived, marks a member failed', () => {
    const lives = [
      ...trio(),
      change('C', 'C', 'active', 'leaving'),
      change('C', 'C', 'leaving', 'left'),
      ...takeOver('C', ['A', 'B'], 2, 2),
    ];
    expect(judge([...lives, change('A', 'B', 'active', 'failed')])).not.toBe('accepted');
  });

  test('the bug SplitElectionTransaction: two nodes are elected in one term', () => {
    const both = [...trio(), elect('B', 2), elect('C', 2), change('C', 'A', 'active', 'failed', 2)];
    expect(judge(both)).toMatch(/^primary.elect: n\d and n\d were elected in one term/);
    // The same if one of the two events follows a later election.
    const late = [...trio(), elect('B', 2), elect('A', 3), elect('C', 2)];
    expect(judge(late)).toMatch(/^primary.elect: two were elected in one term/);
  });
});
