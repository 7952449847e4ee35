------------------------- MODULE KelpieActorLifecycle -------------------------
(***************************************************************************)
(* One actor on one node, from its activation to its deactivation.  Calls  *)
(* wait in its mailbox and run one at a time.  An actor is deactivated     *)
(* when it was idle for long enough, or on request.  It then serves the    *)
(* calls that it has accepted, runs its hook, and runs nothing after       *)
(* that.  Calls that arrive during the deactivation wait until its end and *)
(* are dispatched again, which may activate the actor again.               *)
(*                                                                         *)
(* Steps and their events, for one actor on one node:                      *)
(*   Activate         activate.start                                       *)
(*   Elsewhere        activate.load, if another node had the actor since   *)
(*   ActivateDone     activate.done                                        *)
(*   ActivateFail     activate.fail, claim.lost                            *)
(*   Start            invoke.start with tries 1                            *)
(*   FinishWrite, FinishDelete, FinishFail   invoke.end                    *)
(*   DeactivateIdle   deactivate.start for idleness                        *)
(*   DeactivateAsked  deactivate.start for another reason                  *)
(*   GiveWay          invoke.start of a call after deactivate.yield        *)
(*   DeactivateDone   deactivate.done                                      *)
(*   Drop             activate.drop                                        *)
(*   Crash, Restart   the end and the start of the node's process          *)
(* Hidden: Deliver, TimeOut (a waiting call is answered or forwarded),     *)
(*   IdlePasses, Hook.                                                     *)
(***************************************************************************)
EXTENDS Naturals

CONSTANT Bug     \* "None", or the defect of this configuration

Mailbox == 2

VARIABLES
    phase,    \* phase of the activation
    queue,    \* number of calls that wait in the mailbox
    running,  \* an invocation runs
    late,     \* a call arrived during the deactivation
    quiet,    \* no call arrived during the idle time-out
    reason,   \* why the actor is deactivated
    hooked,   \* the deactivation hook has run
    stored,   \* the store has a state of the actor
    deleted   \* the last invocation that wrote has deleted the actor

vars == <<phase, queue, running, late, quiet, reason, hooked, stored, deleted>>

TypeOK ==
    /\ phase \in {"Inactive", "Activating", "Active", "Deactivating", "Down"}
    /\ queue \in 0..Mailbox
    /\ running \in BOOLEAN
    /\ late \in BOOLEAN
    /\ quiet \in BOOLEAN
    /\ reason \in {"None", "Idle", "Asked"}
    /\ hooked \in BOOLEAN
    /\ stored \in BOOLEAN
    /\ deleted \in BOOLEAN

Init ==
    /\ phase = "Inactive"
    /\ queue = 0
    /\ running = FALSE
    /\ late = FALSE
    /\ quiet = FALSE
    /\ reason = "None"
    /\ hooked = FALSE
    /\ stored = FALSE
    /\ deleted = FALSE

\* The first call activates the actor, or an operator does.
Activate ==
    /\ phase = "Inactive"
    /\ queue = 0
    /\ phase' = "Activating"
    /\ queue' = 1
    /\ UNCHANGED <<running, late, quiet, reason, hooked, stored, deleted>>

\* A call arrives. It waits in the mailbox, or until the end of the deactivation.
Deliver ==
    \/ /\ phase \in {"Activating", "Active"}
       /\ queue < Mailbox
       /\ queue' = queue + 1
       /\ quiet' = FALSE
       /\ UNCHANGED <<phase, running, late, reason, hooked, stored, deleted>>
    \/ /\ phase = "Deactivating"
       /\ ~late
       /\ late' = TRUE
       /\ UNCHANGED <<phase, queue, running, quiet, reason, hooked, stored, deleted>>

\* Another node had the actor in the meantime, so this node loads the state that the other one left.
Elsewhere(state) ==
    /\ phase = "Activating"
    /\ stored' = state
    /\ deleted' = FALSE
    /\ UNCHANGED <<phase, queue, running, late, quiet, reason, hooked>>

ActivateDone ==
    /\ phase = "Activating"
    /\ phase' = "Active"
    /\ UNCHANGED <<queue, running, late, quiet, reason, hooked, stored, deleted>>

\* Everything of the activation is discarded. Calls that still wait are answered or forwarded.
Ended ==
    /\ queue' = 0
    /\ running' = FALSE
    /\ late' = FALSE
    /\ quiet' = FALSE
    /\ reason' = "None"
    /\ hooked' = FALSE

ActivateFail ==
    /\ phase = "Activating"
    /\ phase' = "Inactive"
    /\ Ended
    /\ UNCHANGED <<stored, deleted>>

\* The defect also starts a call that arrived during the deactivation, after the hook.
Start ==
    /\ phase \in {"Active", "Deactivating"}
    /\ ~running
    /\ \/ queue > 0 /\ queue' = queue - 1 /\ UNCHANGED late
       \/ Bug = "InvokeWhileDeactivating" /\ late /\ late' = FALSE /\ UNCHANGED queue
    /\ running' = TRUE
    /\ quiet' = FALSE
    /\ UNCHANGED <<phase, reason, hooked, stored, deleted>>

Finish ==
    /\ running
    /\ running' = FALSE
    /\ UNCHANGED <<phase, queue, late, quiet, reason, hooked>>

FinishWrite ==
    /\ Finish
    /\ stored' = TRUE
    /\ deleted' = FALSE

FinishDelete ==
    /\ Finish
    /\ stored' = FALSE
    /\ deleted' = TRUE

FinishFail ==
    /\ Finish
    /\ UNCHANGED <<stored, deleted>>

TimeOut ==
    /\ phase \in {"Activating", "Active", "Deactivating"}
    /\ queue > 0
    /\ queue' = queue - 1
    /\ UNCHANGED <<phase, running, late, quiet, reason, hooked, stored, deleted>>

IdlePasses ==
    /\ phase = "Active"
    /\ queue = 0
    /\ ~running
    /\ ~quiet
    /\ quiet' = TRUE
    /\ UNCHANGED <<phase, queue, running, late, reason, hooked, stored, deleted>>

DeactivateIdle ==
    /\ phase = "Active"
    /\ quiet \/ Bug = "IdleTooSoon"
    /\ queue = 0
    /\ ~running
    /\ phase' = "Deactivating"
    /\ reason' = "Idle"
    /\ UNCHANGED <<queue, running, late, quiet, hooked, stored, deleted>>

\* Shutdown, migration or an operator deactivates the actor. Accepted calls are served first.
DeactivateAsked ==
    /\ phase = "Active"
    /\ phase' = "Deactivating"
    /\ reason' = "Asked"
    /\ UNCHANGED <<queue, running, late, quiet, hooked, stored, deleted>>

Drained == queue = 0 /\ ~running

\* The hook runs after all accepted calls, and commits like an invocation. It does not recreate a deleted actor.
Hook ==
    /\ phase = "Deactivating"
    /\ Drained \/ Bug = "DeactivateWithPending"
    /\ ~hooked
    /\ hooked' = TRUE
    /\ UNCHANGED <<phase, queue, running, late, quiet, reason, stored, deleted>>

\* The hook waits for an actor whose call waits for the hook. It is rolled back, and that call is served first.
GiveWay ==
    /\ phase = "Deactivating"
    /\ Drained
    /\ late
    /\ ~hooked
    /\ late' = FALSE
    /\ queue' = 1
    /\ reason' = "Asked"  \* the actor is no longer idle
    /\ UNCHANGED <<phase, running, quiet, hooked, stored, deleted>>

\* Calls that arrived during the deactivation are dispatched again.
DeactivateDone ==
    /\ phase = "Deactivating"
    /\ hooked
    /\ Drained \/ Bug = "DeactivateWithPending"
    /\ phase' = "Inactive"
    /\ late' = FALSE
    /\ quiet' = FALSE
    /\ reason' = "None"
    /\ hooked' = FALSE
    /\ stored' = (stored \/ Bug = "LateSave")
    /\ UNCHANGED <<queue, running, deleted>>

\* The activation ends at once because the lease is lost or the result of a commit stays unknown.
Drop ==
    /\ phase \in {"Activating", "Active", "Deactivating"}
    /\ phase' = "Inactive"
    /\ Ended
    /\ UNCHANGED <<stored, deleted>>

Crash ==
    /\ phase # "Down"
    /\ phase' = "Down"
    /\ Ended
    /\ UNCHANGED <<stored, deleted>>

Restart ==
    /\ phase = "Down"
    /\ phase' = "Inactive"
    /\ UNCHANGED <<queue, running, late, quiet, reason, hooked, stored, deleted>>

Next ==
    \/ Activate
    \/ Deliver
    \/ \E s \in BOOLEAN : Elsewhere(s)
    \/ ActivateDone
    \/ ActivateFail
    \/ Start
    \/ FinishWrite
    \/ FinishDelete
    \/ FinishFail
    \/ TimeOut
    \/ IdlePasses
    \/ DeactivateIdle
    \/ DeactivateAsked
    \/ Hook
    \/ GiveWay
    \/ DeactivateDone
    \/ Drop
    \/ Crash
    \/ Restart

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
\* An invocation runs only in an active actor, and never after the deactivation hook.
LifecycleOrdering == running => (phase \in {"Active", "Deactivating"} /\ ~hooked)

\* No accepted call is left when a deactivation has ended.
GracefulDeactivation == phase = "Inactive" => (queue = 0 /\ ~running)

\* A deleted actor stays deleted until it is written again.
NoResurrection == deleted => ~stored

\* An actor is deactivated for idleness only if no call arrived during the idle time-out.
IdleTimeoutRespected == (phase = "Deactivating" /\ reason = "Idle") => quiet

-----------------------------------------------------------------------------
Fairness ==
    /\ WF_vars(ActivateDone \/ ActivateFail) /\ WF_vars(Start) /\ WF_vars(FinishWrite \/ FinishDelete \/ FinishFail)
    /\ SF_vars(Hook) /\ WF_vars(DeactivateDone) /\ WF_vars(Restart)

LiveSpec == Spec /\ Fairness

\* No call waits forever.
EventualAnswer == queue > 0 ~> (queue = 0 \/ running)

EventualDeactivation == phase = "Deactivating" ~> phase # "Deactivating"
=============================================================================
