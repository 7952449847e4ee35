------------------------- MODULE KelpieActorState -------------------------
(***************************************************************************)
(* One activation of one actor: the state in memory, the buffer of its     *)
(* key-value writes, and the transaction that commits both.                *)
(*                                                                         *)
(* A value is a number, and 0 is the absence of a state or a key.  The     *)
(* version counts the commits of the actor, up to Limit.                   *)
(*                                                                         *)
(* A commit takes effect in the store before the node learns of it, and    *)
(* even after the activation has ended.  If the response is lost, the node *)
(* has to look the commit up.  The node may lose the actor at any time.    *)
(* Then the store rejects its commits, and its reads may show anything.    *)
(*                                                                         *)
(* Steps of the store, from what the simulated database has applied:       *)
(*   Claim         the grant, with what earlier activations have stored    *)
(*   CommitApply   any write of the state or the keys                      *)
(*   Depose        the end of the grant                                    *)
(*   Store         a write of a record that cannot be decoded              *)
(* Steps of the node, and their events:                                    *)
(*   Activate, Activated      activate.load, activate.done                 *)
(*   InvokeStart, InvokeEnd   invoke.start, invoke.end                     *)
(*   Get, List, PutKv, ClearKv   kv.read, kv.list, kv.write, kv.clear      *)
(*   SetState, CommitSend     commit.start                                 *)
(*   CommitDone, CommitUnknown   commit.done, commit.unknown               *)
(*   CommitFailed             commit.conflict, commit.fenced               *)
(*   ResolvedApplied, ResolvedLost   commit.resolved                       *)
(*   Fail, Rollback           rollback                                     *)
(*   DeactivateStart, DeactivateDone   deactivate.start, deactivate.done   *)
(*   Drop                     activate.drop, activate.fail                 *)
(*   Crash                    the end of the node's process                *)
(***************************************************************************)
EXTENDS Naturals

CONSTANTS
    Keys,     \* names in the key-value space
    Values,   \* with 0
    Limit,    \* the highest version
    Bug       \* "None", or the defect of this configuration

VARIABLES
    stage,    \* stage of the activation
    phase,    \* phase of its invocation or hook
    owner,    \* its fencing token is the one of the placement
    mem,      \* the state in memory
    snap,     \* the state in memory as it was last committed
    buffer,   \* the writes of the invocation, as pairs of a key and a value
    cleared,  \* the invocation has deleted all keys before these writes
    applied,  \* the store has applied the current commit
    state,    \* the state in the store
    kv,       \* the keys in the store, with their values
    version,  \* the number of commits in the store
    last      \* what the last commit had to leave of both

vars == <<stage, phase, owner, mem, snap, buffer, cleared, applied, state, kv, version, last>>
store == <<state, kv, version, last>>
memory == <<mem, snap, buffer, cleared>>

Stages == {"Unclaimed", "Claimed", "Starting", "Serving", "Leaving", "Ended", "Crashed"}
Living == {"Starting", "Serving", "Leaving"}
Phases == {"Idle", "Running", "Committing", "Unknown", "RollingBack"}
Versions == 0..Limit
Writes == {w \in SUBSET (Keys \X Values) : \A p \in w, q \in w : p[1] = q[1] => p = q}
Contents == {c \in Writes : \A p \in c : p[2] # 0}

TypeOK ==
    /\ stage \in Stages
    /\ phase \in Phases
    /\ owner \in BOOLEAN
    /\ mem \in Values
    /\ snap \in Values
    /\ buffer \in Writes
    /\ cleared \in BOOLEAN
    /\ applied \in BOOLEAN
    /\ state \in Values
    /\ kv \in Contents
    /\ version \in Versions
    /\ last \in [state : Values, kv : Contents]

Init ==
    /\ stage = "Unclaimed"
    /\ phase = "Idle"
    /\ owner = FALSE
    /\ mem = 0
    /\ snap = 0
    /\ buffer = {}
    /\ cleared = FALSE
    /\ applied = FALSE
    /\ state = 0
    /\ kv = {}
    /\ version = 0
    /\ last = [state |-> 0, kv |-> {}]

After(number) == IF number < Limit THEN number + 1 ELSE number
KeysOf(pairs) == {p[1] : p \in pairs}

\* The stored keys after these writes.
Overlaid(writes, clears) ==
    LET written == KeysOf(writes)
    IN  (IF clears THEN {} ELSE IF writes = {} THEN kv ELSE {p \in kv : p[1] \notin written}) \cup {p \in writes : p[2] # 0}

\* Code of the actor may run. A hook has no step that starts it.
CodeRuns == stage \in Living /\ (phase = "Running" \/ (phase = "Idle" /\ stage # "Serving"))

\* The defects are in calls, and not in hooks.
InCall == stage = "Serving"

-----------------------------------------------------------------------------
\* The store grants the actor, with whatever earlier activations have committed.
Claim(s, content, v) ==
    /\ stage = "Unclaimed"  \* else: the actor was granted twice with one token
    /\ stage' = "Claimed"
    /\ owner' = TRUE
    /\ state' = s
    /\ kv' = content
    /\ version' = v
    /\ last' = [state |-> s, kv |-> content]
    /\ UNCHANGED <<phase, memory, applied>>

\* The node reads the state.
Activate(s, v) ==
    /\ stage = "Claimed"     \* else: the node loaded the actor without a new grant
    /\ owner => s = state    \* else: the node loaded a state that is not the stored one
    /\ owner => v = version  \* else: the node loaded version {v}, which is not the stored one
    /\ stage' = "Starting"
    /\ mem' = s
    /\ snap' = s
    /\ UNCHANGED <<phase, owner, buffer, cleared, applied, store>>

\* The hook of the activation has committed.
Activated ==
    /\ stage = "Starting"  \* else: the activation finished although it was not starting
    /\ phase = "Idle"      \* else: the activation finished before its hook had committed
    /\ stage' = "Serving"
    /\ UNCHANGED <<phase, owner, memory, applied, store>>

\* Calls that were accepted before a deactivation are still served.
InvokeStart ==
    /\ stage \in {"Serving", "Leaving"}  \* else: a call started on an actor that is not active
    /\ phase = "Idle"                    \* else: a call started before the one before it had ended
    /\ phase' = "Running"
    /\ UNCHANGED <<stage, owner, memory, applied, store>>

SetState(s) ==
    /\ CodeRuns  \* else: the state changed outside of a call or hook
    /\ phase' = "Running"
    /\ mem' = s
    /\ UNCHANGED <<stage, owner, snap, buffer, cleared, applied, store>>

\* A key-value write goes to the buffer.
PutKv(k, x) ==
    /\ CodeRuns  \* else: the key {k} was written outside of a call or hook
    /\ phase' = "Running"
    /\ buffer' = {p \in buffer : p[1] # k} \cup {<<k, x>>}
    /\ kv' = IF Bug = "WriteThrough" /\ InCall THEN Overlaid({<<k, x>>}, FALSE) ELSE kv
    /\ UNCHANGED <<stage, owner, mem, snap, cleared, applied, state, version, last>>

ClearKv ==
    /\ CodeRuns  \* else: the keys were deleted outside of a call or hook
    /\ phase' = "Running"
    /\ buffer' = {}
    /\ cleared' = TRUE
    /\ UNCHANGED <<stage, owner, mem, snap, applied, store>>

\* A read of a key that is not in the buffer.
Get(k, x) ==
    /\ CodeRuns                                       \* else: the key {k} was read outside of a call or hook
    /\ owner => IF x = 0 THEN k \notin KeysOf(kv) ELSE <<k, x>> \in kv  \* else: a read of the key {k} did not return the stored value
    /\ UNCHANGED vars

\* A list shows the stored keys of its range as the buffer changes them. A limit may leave some out.
List(range, shown, isLimited) ==
    /\ CodeRuns                                       \* else: keys were listed outside of a call or hook
    /\ LET expected == KeysOf(Overlaid(buffer, cleared)) \cap range
       IN  /\ owner => shown \subseteq expected       \* else: a list has a key that does not exist
           /\ owner => (isLimited \/ expected \subseteq shown)  \* else: a list lacks a key that exists
    /\ UNCHANGED vars

\* The actor throws, the invocation times out, or its commit is not sent.
Fail ==
    /\ stage \in Living \cup {"Ended"}  \* else: an actor that is not active was rolled back
    /\ phase # "Unknown"                \* else: a call was rolled back while the result of its commit was unknown
    /\ ~applied                         \* else: a call was rolled back although the store had applied its commit
    /\ phase' = "RollingBack"
    /\ UNCHANGED <<stage, owner, memory, applied, store>>

\* A commit has exactly the keys that its invocation wrote, and the next version. The runtime also commits by itself, to postpone a reminder.
CommitSend(keys, v) ==
    /\ stage \in Living               \* else: an actor that is not active sent a commit
    /\ phase \in {"Idle", "Running"}  \* else: a commit was sent before the one before it had ended
    /\ keys = KeysOf(buffer)          \* else: a commit has other keys than its call wrote
    /\ owner => v = After(version)    \* else: a commit has version {v}, which does not follow the stored one
    /\ phase' = "Committing"
    /\ UNCHANGED <<stage, owner, memory, applied, store>>

\* The store applies the transaction, but only under the token of the placement.
CommitApply(s, writes, clears, v) ==
    /\ phase \in {"Committing", "Unknown"}            \* else: the store applied a write outside of a commit
    /\ ~applied                                       \* else: the store applied a commit twice
    /\ owner                                          \* else: the store applied a commit of a node that had lost the actor
    /\ v = After(version)                             \* else: the store got version {v}, which does not follow the one before
    /\ s = mem                                        \* else: a commit stored another state than the actor has in memory
    /\ LET meant == Overlaid(buffer, cleared)
           stored == IF writes = buffer /\ clears = cleared THEN meant ELSE Overlaid(writes, clears)
       IN  /\ stored = IF Bug = "StateOnlyCommit" /\ InCall THEN kv ELSE meant  \* else: a commit stored other keys or values than its call wrote
           /\ kv' = stored
           /\ last' = [state |-> mem, kv |-> meant]
    /\ state' = s
    /\ version' = v
    /\ applied' = TRUE
    /\ UNCHANGED <<stage, phase, owner, memory>>

\* After the commit the snapshot is the state in memory, and the buffer is empty.
CommitDone(v) ==
    /\ stage # "Crashed"     \* else: a commit succeeded after its process had ended
    /\ phase = "Committing"  \* else: a commit succeeded that was not under way
    /\ applied               \* else: a commit was reported as successful before the store had applied it
    /\ v = version           \* else: a commit reported version {v}, which is not the stored one
    /\ phase' = "Idle"
    /\ snap' = mem
    /\ buffer' = {}
    /\ cleared' = FALSE
    /\ applied' = FALSE
    /\ UNCHANGED <<stage, owner, mem, store>>

CommitFailed ==
    /\ stage # "Crashed"     \* else: a commit failed after its process had ended
    /\ phase = "Committing"  \* else: a commit failed that was not under way
    /\ ~applied              \* else: a commit was reported as failed although the store had applied it
    /\ phase' = "RollingBack"
    /\ UNCHANGED <<stage, owner, memory, applied, store>>

CommitUnknown ==
    /\ stage # "Crashed"     \* else: a commit lost its response after its process had ended
    /\ phase = "Committing"  \* else: a commit lost its response although it was not under way
    /\ phase' = IF Bug = "UnknownAsFailure" /\ InCall THEN "RollingBack" ELSE "Unknown"
    /\ UNCHANGED <<stage, owner, memory, applied, store>>

\* The node looks for its commit. One that is not in the store by now will never be.
ResolvedApplied ==
    /\ stage # "Crashed"  \* else: a commit was resolved after its process had ended
    /\ phase = "Unknown"  \* else: a commit was resolved whose result was not unknown
    /\ applied            \* else: a commit was resolved as applied although the store does not have it
    /\ phase' = "Committing"
    /\ UNCHANGED <<stage, owner, memory, applied, store>>

ResolvedLost ==
    /\ stage # "Crashed"  \* else: a commit was resolved after its process had ended
    /\ phase = "Unknown"  \* else: a commit was resolved whose result was not unknown
    /\ ~applied           \* else: a commit was resolved as lost although the store had applied it
    /\ phase' = "RollingBack"
    /\ UNCHANGED <<stage, owner, memory, applied, store>>

\* s is the state in memory afterwards.
Rollback(s) ==
    /\ stage # "Crashed"                              \* else: a call was rolled back after its process had ended
    /\ phase = "RollingBack"                          \* else: a call was rolled back that had not failed
    /\ s = IF Bug \in {"NoRollback", "DeactivateHeals"} /\ InCall THEN mem ELSE snap  \* else: a rollback did not restore the last committed state
    /\ phase' = "Idle"
    /\ mem' = s
    /\ buffer' = IF Bug = "KeptBuffer" /\ InCall THEN buffer ELSE {}
    /\ cleared' = FALSE
    /\ applied' = FALSE
    /\ UNCHANGED <<stage, owner, snap, store>>

\* The invocation has committed, was rolled back or has changed nothing, unless the activation has ended meanwhile.
InvokeEnd ==
    /\ stage \in {"Serving", "Leaving", "Ended"}      \* else: a call ended on an actor that is not active
    /\ stage # "Ended" => phase \in {"Idle", "Running"}  \* else: a call ended before its commit or rollback had
    /\ stage # "Ended" => (mem = snap /\ buffer = {} /\ ~cleared)  \* else: a call ended with changes that were neither committed nor rolled back
    /\ phase' = IF stage = "Ended" THEN phase ELSE "Idle"
    /\ UNCHANGED <<stage, owner, memory, applied, store>>

\* The actor accepts no more calls. An invocation may still run.
DeactivateStart ==
    /\ stage = "Serving"  \* else: an actor that is not serving began to deactivate
    /\ stage' = "Leaving"
    /\ UNCHANGED <<phase, owner, memory, applied, store>>

\* The writes of the hook are already committed, so this step writes nothing.
DeactivateDone ==
    /\ stage = "Leaving"  \* else: a deactivation ended that had not begun
    /\ phase = "Idle"     \* else: a deactivation ended during a call or commit
    /\ stage' = "Ended"
    /\ state' = IF Bug = "DeactivateHeals" /\ owner THEN mem ELSE state
    /\ UNCHANGED <<phase, owner, memory, applied, kv, version, last>>

\* The activation ends early. A commit that is on its way is still resolved.
Drop ==
    /\ stage \notin {"Unclaimed", "Crashed"}  \* else: the node dropped an actor that it does not have
    /\ stage' = "Ended"
    /\ UNCHANGED <<phase, owner, memory, applied, store>>

\* The actor is released, moved or taken over.
Depose ==
    /\ owner  \* else: a grant ended twice
    /\ owner' = FALSE
    /\ UNCHANGED <<stage, phase, memory, applied, store>>

Crash ==
    /\ stage # "Unclaimed"  \* else: the node ran the actor without a grant
    /\ stage' = "Crashed"
    /\ UNCHANGED <<phase, owner, memory, applied, store>>

\* Kelpie can read every record that it writes.
Store(isReadable) ==
    /\ isReadable  \* else: a commit wrote a record of the actor that cannot be decoded
    /\ UNCHANGED vars

Next ==
    \/ \E s \in Values, content \in Contents, v \in Versions : Claim(s, content, v)
    \/ \E s \in Values, v \in Versions : Activate(s, v)
    \/ Activated
    \/ InvokeStart
    \/ \E s \in Values : SetState(s)
    \/ \E k \in Keys, x \in Values : PutKv(k, x)
    \/ ClearKv
    \/ \E k \in Keys, x \in Values : Get(k, x)
    \/ \E range \in SUBSET Keys, shown \in SUBSET Keys, isLimited \in BOOLEAN : List(range, shown, isLimited)
    \/ InvokeEnd
    \/ Fail
    \/ \E keys \in SUBSET Keys, v \in Versions : CommitSend(keys, v)
    \/ \E s \in Values, writes \in Writes, clears \in BOOLEAN, v \in Versions : CommitApply(s, writes, clears, v)
    \/ \E v \in Versions : CommitDone(v)
    \/ CommitFailed
    \/ CommitUnknown
    \/ ResolvedApplied
    \/ ResolvedLost
    \/ \E s \in Values : Rollback(s)
    \/ DeactivateStart
    \/ DeactivateDone
    \/ Drop
    \/ Depose
    \/ Crash
    \/ \E isReadable \in BOOLEAN : Store(isReadable)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
\* Between invocations the state in memory is the snapshot, so a failed invocation leaves nothing behind.
RollbackCorrectness == phase = "Idle" => mem = snap

\* State and key-value space in the store come from the same commit.
TransactionAtomicity == (state = last.state) <=> (kv = last.kv)

\* Between invocations the holder has the same state in memory as the store.
StateConsistency == (stage \in Living /\ phase = "Idle" /\ owner) => mem = state

\* The buffer has writes only during an invocation and its commit.
BufferEmptyWhenIdle == phase = "Idle" => (buffer = {} /\ ~cleared)

\* The store has what the last commit wrote, and nothing of an invocation that did not commit.
NoPartialState == state = last.state /\ kv = last.kv

-----------------------------------------------------------------------------
Fairness ==
    /\ WF_vars(\E s \in Values : Rollback(s))
    /\ WF_vars(phase = "Running" /\ Fail)
    /\ SF_vars(CommitDone(version) \/ CommitFailed)
    /\ WF_vars(ResolvedApplied \/ ResolvedLost)
    /\ SF_vars(DeactivateDone)

LiveSpec == Spec /\ Fairness

\* Every invocation ends.
EventualCompletion == phase # "Idle" ~> (phase = "Idle" \/ stage = "Crashed")

\* Every deactivation ends.
EventualEnd == stage = "Leaving" ~> stage \in {"Ended", "Crashed"}
=============================================================================
