/** What the API pages show first, and in which order. They list every other export only by its name, with a link to its source. */

export interface Section {
  readonly title: string;
  readonly opening?: string;
  /** Each is a function or class, followed by the types of its options and of what it gives. */
  readonly topics: readonly (readonly [name: string, ...types: string[]])[];
}

const LIBRARY: readonly Section[] = [
  {
    title: 'Write a test',
    opening:
      'In a [simulation](../simulations/assertions.md), you start hosts and say what must hold, or let the seed generate calls. ' +
      'For [`races`](../races/your-service.md), you describe a service and its requests, and need no assertion.',
    topics: [
      [
        'simulation',
        'SimulationOptions',
        'Sim',
        'HostOptions',
        'RestartPolicy',
        'ProgramOptions',
        'HostHandle',
        'HostVersion',
        'HostContext',
        'GeneratedCalls',
        'CallsOptions',
        'CallbackOptions',
        'Handles',
      ],
      ['defineRaces', 'RacesDefinition', 'RaceRequest', 'RaceResponse', 'RaceHost', 'RaceRule', 'RaceCheck'],
    ],
  },
  {
    title: 'Add servers',
    opening: 'Each is a program for `sim.host`, or for `hosts` of `defineRaces`. In a simulation, the handle of its host has its methods.',
    topics: [
      ['postgres', 'PostgresOptions', 'PostgresMethods'],
      ['mysql', 'MysqlOptions', 'MysqlMethods'],
      ['mongodb', 'MongodbOptions', 'MongodbMethods'],
      ['redis', 'RedisOptions', 'RedisMethods'],
      ['aws', 'AwsOptions', 'AwsMethods', 'AwsObject', 'AwsMessage'],
      ['smtp', 'SmtpOptions', 'SmtpMethods'],
    ],
  },
  {
    title: 'Run tests',
    opening: 'These work in every test runner. For Vitest, there is also [`simTest`](kelpie-dst-vitest.md).',
    topics: [
      ['check', 'CheckOptions'],
      ['checkRaces', 'CheckRacesOptions', 'RacesReport', 'RaceFinding'],
      ['defineConfig', 'Config'],
    ],
  },
  {
    title: 'Presets and checks of a simulation',
    topics: [
      ['workload', 'WorkloadOptions', 'WorkloadClient', 'WorkloadOperations'],
      ['callExport'],
      ['OperationFailed'],
      ['defineInvariant', 'Invariant', 'Checker'],
      ['loadSpec', 'SpecOptions', 'LoggedSpec', 'LoggedStep', 'SpecMapping'],
    ],
  },
  {
    title: 'The low level',
    opening: 'Few tests need these. The types of their arguments are [listed below](#other-types).',
    topics: [['defineScenario'], ['defineFault'], ['faults'], ['draw'], ['simulate'], ['readFully'], ['writeFully']],
  },
];

const KELPIE: readonly Section[] = [
  {
    title: 'Write an actor',
    topics: [['defineActor', 'ActorOptions', 'Actor', 'Context', 'ActorKv', 'ActorReminders'], ['operation'], ['KelpieError']],
  },
  {
    title: 'Run and call actors',
    topics: [
      ['startNode', 'NodeOptions', 'RunningNode', 'AgentTool'],
      ['connect', 'ConnectOptions', 'Client', 'ActorCalls', 'AgentService'],
      ['actorRef'],
    ],
  },
];

/** By the specifier of the entry. One without a layout shows all its functions and constants. */
export const LAYOUTS: Readonly<Record<string, readonly Section[]>> = {
  'kelpie-dst': LIBRARY,
  'kelpie-dst/kelpie': KELPIE,
  'kelpie-dst/kelpie/simulation': [
    {
      title: 'Test actors',
      topics: [
        ['kelpieSimulation', 'ActorSimulationOptions', 'SimulatedClient'],
        ['actorModel', 'ActorModelOptions'],
      ],
    },
  ],
  'kelpie-dst/vitest': [{ title: 'Run a simulation as a test', topics: [['simTest', 'SimTestOptions']] }],
};
