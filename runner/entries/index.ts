/** The public surface. Everything that is not exported here may change in any version. */
export { type Fault, FAMILIES, type FaultParams, type Family, type JudgingFault, type StrikingFault } from '../../src/core/fault.js';
export type { EffectLimits, HostEffects } from '../../src/core/effect-limits.js';
export type { FaultEffect } from '../../src/core/fault-effects.js';
export type { Disturbed } from '../../src/core/fault-impact.js';
export type {
  EventDescription,
  EventDescriptions,
  EventTrait,
  OperationOutcome,
  OperationStep,
} from '../../src/core/event-descriptions.js';
export type { DescribeMessage, SentMessage } from '../../src/core/observed.js';
export type { KnownBug } from '../../src/core/known-bug.js';
export type { Checker, Invariant, ViolationDetails } from '../../src/core/invariant.js';
export { DRAWN_STRATEGIES, type DrawnStrategy, type DrawOptions } from '../cases/draw.js';
export {
  type ExportedTrace,
  type LoadedSpec,
  loadSpec,
  type SpecRun,
} from '../tla/own-spec.js';
export type {
  Convergence,
  CoverageGoal,
  DrawableScenario,
  GoalPredicate,
  KnobRange,
  OperationKind,
  RunnableScenario,
  Scenario,
  Stage,
} from '../../src/core/user-scenario.js';
export type { PhaseControl } from '../../src/core/scenario.js';
export { defineFault, defineInvariant, defineScenario, draw, faults, type ScenarioInput, simulate } from './library.js';
export {
  type AtomicOperation,
  type Buggify,
  type Bytes,
  type Clock,
  type Database,
  DatabaseError,
  databaseErrorCode,
  type Disk,
  type DiskErrorCode,
  type DiskFile,
  type KeySelector,
  keySelector,
  type KeyValue,
  type Lifecycle,
  MESSAGE_BYTES_MAX,
  type MessageHandler,
  type Micros,
  neverBuggify,
  type NodeId,
  noSandboxes,
  type OpenMode,
  type PackedFiles,
  type Platform,
  PortError,
  type PortErrorCode,
  type Program,
  type ProgramEvent,
  type Random,
  type RangeOptions,
  type RangeResult,
  readFully,
  type ReadTransaction,
  type Sandbox,
  type SandboxCommand,
  SandboxError,
  type SandboxErrorCode,
  type Sandboxes,
  type SandboxHost,
  type SandboxImage,
  type SandboxResult,
  ServiceError,
  type ServiceErrorCode,
  type ServiceRequest,
  type ServiceResponse,
  type Services,
  type StreamingMode,
  type Timer,
  type Tracer,
  type TraceValue,
  transact,
  type Transaction,
  type TransactionOptions,
  type Transport,
  type Watch,
  writeFully,
} from '../../src/core/ports.js';
export {
  type Asked,
  type Case,
  type Caveat,
  type Dormancy,
  type DrillStep,
  type Episode,
  EXIT,
  type FailedAssertion,
  type FailurePlace,
  type FaultDraw,
  type FaultReport,
  type FollowedByTlc,
  type HistoryEvidence,
  type Judgement,
  type Limits,
  type NetworkShape,
  type Operation,
  OTHER_HOST,
  type Profile,
  PROFILES,
  type Run,
  type Seed,
  type ServerAnswers,
  type SpecReport,
  type Strategy,
  type Use,
  USES,
  type Verdict,
  VERDICTS,
  type Violation,
  type Workload,
  type WrongValue,
} from '../../src/core/run.js';
export {
  type Budget,
  CAPABILITIES,
  type Capability,
  DATABASE_ADDRESS,
  type Seam,
  type SeamEvent,
  type Seams,
  type SeamVerdict,
  serviceAddress,
  type World,
} from '../../src/core/seams.js';
export {
  type CallbackBehaviour,
  type CallDelay,
  type CallGap,
  type CallPlan,
  type PlannedArgument,
  type PlannedCall,
  type FixedDelay,
  type TimerAim,
} from '../../src/core/call-plan.js';
export type {
  CallArgument,
  CallbackOptions,
  CallMethod,
  GeneratedCalls,
  CallsOptions,
  Handles,
} from '../../src/simulation-api/calls/calls.js';
export type { AnyArbitrary } from '../../src/simulation-api/values.js';
export type { Rollout, RolloutKind } from '../../src/core/rollout.js';
export type { HostHandle, HostOptions, Hosts, RestartPolicy } from '../../src/core/hosts.js';
export type {
  HistoryOptions,
  HostContext,
  HostProgram,
  HostVersion,
  JsonValue,
  LinkOptions,
  LinkSettings,
  OperationHistory,
  ServerProgram,
  Sim,
  SimHost,
  SimulationOptions,
  SimulationProgram,
  UpgradeOptions,
} from '../../src/simulation-api/sim.js';
export { OperationFailed, RequestError } from '../../src/simulation-api/sim.js';
export { check } from './check.js';
export type { CheckOptions } from '../testing/check.js';
export { checkRaces } from './check-races.js';
export type { CheckRacesOptions } from '../testing/check-races.js';
export { defineRaces, type RaceHost, type RaceRequest, type RaceResponse, type RacesDefinition } from '../../src/races/definition.js';
export type { RaceCheck, RaceRule, RaceStore } from '../../src/races/rules/rule.js';
export type {
  Participant,
  RaceFinding,
  RacesReport,
  RaceStep,
  RuleChecks,
  Tried,
} from '../races/report/races-report.js';
export { type Config, defineConfig } from '../cases/config.js';
export {
  mongodb,
  type MongodbCommandOptions,
  type MongodbFindOptions,
  type MongodbMethods,
  type MongodbOptions,
} from '../../src/servers/mongodb/server.js';
export { mysql, type MysqlMethods, type MysqlOptions } from '../../src/servers/mysql/server.js';
export { postgres, type PostgresMethods, type PostgresOptions } from '../../src/servers/postgres/server.js';
export type { RedisMethods, RedisValue } from '../../src/servers/redis/handle.js';
export { redis, type RedisOptions } from '../../src/servers/redis/server.js';
export { aws } from '../../src/servers/aws/server.js';
export type { AwsMessage, AwsMethods, AwsObject } from '../../src/servers/aws/handle.js';
export type { AwsOptions } from '../../src/servers/aws/options.js';
export { smtp, type SmtpMethods, type SmtpOptions } from '../../src/servers/smtp/server.js';
export type { ReceivedMail } from '../../src/servers/smtp/session.js';
export { callExport } from '../../src/node/exported-calls.js';
export { simulation, workload } from '../../src/node/simulation.js';
export type {
  CallableSetUp,
  CallableSystem,
  GuaranteeName,
  TransactionStep,
  WorkloadClient,
  WorkloadOperations,
  WorkloadOptions,
  WorkloadSetUp,
  WorkloadSystem,
} from '../../src/simulation-api/workloads/workload-types.js';
export type { Simulation } from '../../src/simulation-api/simulation.js';
export type { ProgramOptions } from '../../src/core/environment.js';
export type { Simulated, SimulateOptions } from '../../src/sim/simulate-options.js';
export { canonical, encodeEvent, type TraceEvent, type TraceListener, type WorldEvent } from '../../src/core/trace.js';
export type { Instances, LoggedSpec, LoggedStep, Observation, SpecMapping, SpecOptions, SpecState, Step } from '../../src/core/mapping.js';
export { UsageError } from '../../src/core/usage-error.js';
