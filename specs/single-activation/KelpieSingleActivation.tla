---------------------- MODULE KelpieSingleActivation ----------------------
(***************************************************************************)
(* One actor and the nodes that may run it: which node activates it, and   *)
(* what the store allows a former holder to do.                            *)
(*                                                                         *)
(* The store has a lease record and a placement record, and both change in *)
(* one transaction.  Each grant has the next fencing token.  A transaction *)
(* takes effect before its node learns of it, and even after that node has *)
(* crashed.  So the store takes one step, and the node another.            *)
(*                                                                         *)
(* Tokens, versions of the lease and times count up to Limit.  From then   *)
(* on the oldest grant is forgotten, and its token becomes 0.  So a small  *)
(* Limit gives a finite model, and a large one the real numbers of a run.  *)
(* A time is a version of the database, or 0 if it is unknown.             *)
(*                                                                         *)
(* A holder stops serving by its own clock before any other node finds its *)
(* lease expired, given the grace and the bound on skew.                   *)
(*                                                                         *)
(* Steps of the store, from what the simulated database has applied:       *)
(*   ClaimCommit, Move, Renew, Rewrite, Release, Sweep, Failover,          *)
(*   ReleaseNothing, WriteApply, Store                                     *)
(* Steps of a node, and their events:                                      *)
(*   Read, and ClaimRead or StaleRead    claim.read                        *)
(*   LeaseExpires or StaleRead           lease.judge-expired               *)
(*   Claimed                             claim.commit                      *)
(*   Activate                            activate.done                     *)
(*   ActivateFail or ClaimLost           activate.fail                     *)
(*   Invoke, WriteSend                   invoke.start, commit.start        *)
(*   WriteDone, WriteFenced              commit.done, commit.fenced        *)
(*   Renewed                             lease.renew                       *)
(*   StopServing   deactivate.done, activate.drop, lease.lost,             *)
(*                 lease.expire-local                                      *)
(*   Released      claim.release, failover.actor, migrate.move             *)
(*   Moved         migrate.move                                            *)
(*   Crash         the end of the node's process                           *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
    Nodes,   \* names of the nodes
    Limit,   \* see above
    Bug      \* "None", or the defect of this configuration

None == "None"

VARIABLES
    grants,     \* for each token its node, and when it was granted, last written under and ended
    lease,      \* holder and version of the lease in the store, and whether a node has found it expired
    placement,  \* the node that the registry names
    reading,    \* the nodes that want to claim the actor, and whose read of the records still holds
    duty,       \* what the node of the newest grant does with it
    phase,      \* phase of the actor on each node
    token,      \* the token under which each node has last activated the actor
    zombie      \* the store has accepted a commit with an old token

vars == <<grants, lease, placement, reading, duty, phase, token, zombie>>
store == <<grants, lease, placement>>

Numbers == 0..Limit
Positive == 1..Limit
Times == 0..(Limit - 1)

\* Lapsed: active, but its lease is over by its own clock. Releasing: the activation has failed.
Phases == {"Idle", "Activating", "Active", "Lapsed", "Stopping", "Releasing"}
Running == {"Activating", "Active", "Lapsed"}

\* Dropped: it no longer renews the lease, but one renewal may be on its way. Silent: that one has arrived.
Duties == {"Unaware", "Kept", "Dropped", "Silent"}

TypeOK ==
    /\ Len(grants) <= Limit
    /\ \A t \in DOMAIN grants : grants[t] \in [node : Nodes, at : Times, wroteAt : Times, endedAt : Times]
    /\ lease \in [holder : Nodes \cup {None}, version : Numbers, expired : BOOLEAN]
    /\ placement \in Nodes \cup {None}
    /\ reading \subseteq Nodes
    /\ duty \in Duties
    /\ phase \in [Nodes -> Phases]
    /\ token \in [Nodes -> Numbers]
    /\ zombie \in BOOLEAN

Init ==
    /\ grants = <<>>
    /\ lease = [holder |-> None, version |-> 0, expired |-> FALSE]
    /\ placement = None
    /\ reading = {}
    /\ duty = "Unaware"
    /\ phase = [n \in Nodes |-> "Idle"]
    /\ token = [n \in Nodes |-> 0]
    /\ zombie = FALSE

After(number) == IF number < Limit THEN number + 1 ELSE number
Newest == Len(grants)
GrantedTo(n, t) == t \in DOMAIN grants /\ grants[t].node = n
Placed(t) == t = Newest /\ placement # None
IsCurrent(t, v) == t = Newest /\ v = lease.version
Runs(n) == token[n] = Newest /\ phase[n] \in Running
Good(n) == token[n] = Newest /\ placement = n /\ ~lease.expired
Dropped == IF duty = "Kept" THEN "Dropped" ELSE duty
Lapse(n) == [phase EXCEPT ![n] = IF @ = "Active" THEN "Lapsed" ELSE @]

-----------------------------------------------------------------------------
\* The store gives holder, placement and the next token to a node, in one transaction.
Grant(n, at) ==
    /\ grants' = Append(IF Newest < Limit THEN grants ELSE Tail(grants), [node |-> n, at |-> at, wroteAt |-> 0, endedAt |-> 0])
    /\ token' = IF Newest < Limit THEN token ELSE [m \in Nodes |-> IF token[m] = 0 THEN 0 ELSE token[m] - 1]
    /\ lease' = [holder |-> n, version |-> 1, expired |-> FALSE]
    /\ placement' = n
    /\ duty' = "Unaware"
    /\ UNCHANGED <<phase, zombie>>

\* The store removes holder and placement, and keeps the token.
Remove(at, expired) ==
    /\ grants' = [grants EXCEPT ![Newest].endedAt = at]
    /\ lease' = [holder |-> None, version |-> After(lease.version), expired |-> expired]
    /\ placement' = None
    /\ reading' = {}
    /\ UNCHANGED <<token, zombie>>

\* A claim reads the records as they are now. The actor is free, its lease has expired, or the node holds it without running it.
ClaimRead(n, t, v) ==
    /\ IsCurrent(t, v)                                \* else: {n} based a claim on token {t} and lease version {v}, which are not the stored ones
    /\ placement = None \/ lease.expired \/ placement = n  \* else: {n} set out to claim an actor whose lease has not expired
    /\ ~Runs(n)                                       \* else: {n} set out to claim an actor that it runs
    /\ reading' = reading \cup {n}
    /\ UNCHANGED <<store, duty, phase, token, zombie>>

\* The store applies a claim only if nothing has changed what it read.
ClaimCommit(n, t, at) ==
    /\ n \in reading      \* else: the store granted the actor to {n} although the records had changed since {n} read them
    /\ t = After(Newest)  \* else: the store granted token {t}, which does not follow the newest one
    /\ Grant(n, at)
    /\ reading' = IF Bug = "RacyClaim" THEN reading \ {n} ELSE {}

\* The node learns of its grant, once.
Claimed(n, t, at) ==
    /\ GrantedTo(n, t)                 \* else: {n} used token {t}, which was not granted to it
    /\ at \in {0, grants[t].at}        \* else: {n} reported another version for its claim than the store gave it
    /\ phase[n] \notin Running         \* else: {n} claimed an actor that it runs
    /\ t > token[n]                    \* else: {n} claimed token {t}, which is not above its last one
    /\ t = Newest => duty = "Unaware"  \* else: {n} reported its claim of token {t} twice
    /\ phase' = [phase EXCEPT ![n] = "Activating"]
    /\ token' = [token EXCEPT ![n] = t]
    /\ duty' = IF t = Newest THEN "Kept" ELSE duty
    /\ reading' = reading \ {n}
    /\ UNCHANGED <<store, zombie>>

\* The node has read the state, and its lease is still valid by its own clock.
Activate(n, t) ==
    /\ phase[n] = "Activating"  \* else: {n} activated the actor without a claim
    /\ token[n] = t             \* else: {n} used token {t}, which is not that of its activation
    /\ Good(n)                  \* else: {n} activated the actor without a valid lease
    /\ phase' = [phase EXCEPT ![n] = "Active"]
    /\ UNCHANGED <<store, reading, duty, token, zombie>>

\* The node cannot read the state, or the hook fails. It has to release the claim.
ActivateFail(n) ==
    /\ phase[n] = "Activating"  \* else: an activation failed on {n} that was not under way
    /\ phase' = [phase EXCEPT ![n] = "Releasing"]
    /\ duty' = IF token[n] = Newest /\ Bug # "ClaimLeak" THEN Dropped ELSE duty
    /\ UNCHANGED <<store, reading, token, zombie>>

\* Another node finds that the lease has not changed for its whole length. The holder has stopped serving by then.
LeaseExpires(t, v) ==
    /\ IsCurrent(t, v)   \* else: a node judged a lease expired by a token or version that the store never had
    /\ placement # None  \* else: a node judged the lease of a released actor expired
    /\ lease' = [lease EXCEPT !.expired = TRUE]
    /\ phase' = IF Bug = "RacyLeaseExpiry" THEN phase ELSE Lapse(lease.holder)
    /\ UNCHANGED <<grants, placement, reading, duty, token, zombie>>

\* The store extends the lease of its holder. A claim that has found it expired then conflicts.
Renew(n, t, v) ==
    /\ t = Newest                    \* else: {n} renewed the lease under token {t}, which is not the newest
    /\ lease.holder = n              \* else: {n} renewed a lease that it does not hold
    /\ v = After(lease.version)      \* else: a renewal wrote lease version {v}, which does not follow the one before
    /\ duty \in {"Kept", "Dropped"}  \* else: {n} renewed a lease that it had not taken up, or had given up
    /\ lease' = [holder |-> n, version |-> v, expired |-> FALSE]
    /\ phase' = [phase EXCEPT ![n] = IF @ = "Lapsed" /\ token[n] = t THEN "Active" ELSE @]
    /\ reading' = {}
    /\ UNCHANGED <<grants, placement, duty, token, zombie>>

\* The node learns of a renewal.
Renewed(n, t, v) ==
    /\ GrantedTo(n, t)                             \* else: {n} used token {t}, which was not granted to it
    /\ t = Newest => v <= lease.version            \* else: {n} reported a renewal that the store has not applied
    /\ t = Newest => duty \in {"Kept", "Dropped"}  \* else: {n} kept renewing the lease of an actor that it does not run
    /\ duty' = IF t = Newest /\ duty = "Dropped" THEN "Silent" ELSE duty
    /\ UNCHANGED <<store, reading, phase, token, zombie>>

\* The store accepts a commit only under the token of the placement.
WriteApply(n, t, at) ==
    /\ \/ Placed(t) /\ lease.holder = n /\ duty # "Unaware"
       \/ Bug = "NoFencing" /\ token[n] = t /\ phase[n] = "Lapsed"  \* else: the store accepted a commit of {n} with token {t}, which is not that of the current holder
    /\ grants' = IF t = Newest THEN [grants EXCEPT ![t].wroteAt = at] ELSE grants
    /\ zombie' = (zombie \/ t # Newest)
    /\ UNCHANGED <<lease, placement, reading, duty, phase, token>>

\* The node stops serving because of idleness, shutdown, migration, or a lease that is lost or about to expire.
StopServing(n, t) ==
    /\ token[n] = t                            \* else: {n} used token {t}, which is not that of its activation
    /\ phase[n] \in Running \cup {"Stopping"}  \* else: {n} stopped an actor that it does not run
    /\ phase' = [phase EXCEPT ![n] = "Stopping"]
    /\ UNCHANGED <<store, reading, duty, token, zombie>>

\* A node removes its own lease and placement, which may be those of a claim that it has given up.
Release(n, t, at) ==
    /\ Placed(t)                                      \* else: {n} released token {t}, which is not that of the placement
    /\ lease.holder = n \/ (Bug = "BlindRelease" /\ phase[n] = "Releasing")  \* else: {n} released a lease that another node holds
    /\ ~Runs(n)                                       \* else: {n} released an actor that it still runs
    /\ Remove(at, lease.expired)
    /\ duty' = IF duty = "Unaware" THEN "Silent" ELSE Dropped
    /\ phase' = [phase EXCEPT ![n] = IF @ = "Releasing" THEN "Idle" ELSE @]

\* A node that has registered again removes the placement of its former incarnation. The lease stays, and shows that a holder was lost.
Sweep(n, at) ==
    /\ placement = n  \* else: a sweep of {n} removed the placement of another node
    /\ ~Runs(n)       \* else: {n} swept an actor that it still runs
    /\ grants' = [grants EXCEPT ![Newest].endedAt = at]
    /\ placement' = None
    /\ reading' = {}
    /\ duty' = IF duty = "Unaware" THEN "Silent" ELSE Dropped
    /\ UNCHANGED <<lease, phase, token, zombie>>

\* A migration moves placement, lease and token from a node that has stopped the actor.
Move(n, m, t, at) ==
    /\ placement = n           \* else: {n} moved an actor that is not placed on it
    /\ n # m                   \* else: {n} moved the actor to itself
    /\ t = After(Newest)       \* else: a move granted token {t}, which does not follow the newest one
    /\ duty # "Unaware"        \* else: {n} moved the actor before it had learned of its claim
    /\ ~Runs(n)                \* else: {n} moved an actor that it still runs
    /\ phase[n] # "Releasing"  \* else: {n} moved an actor whose activation had failed
    /\ Grant(m, at)
    /\ reading' = {}

\* The cluster has failed the holder, and has waited until its leases were over.
Failover(n, t, at) ==
    /\ Placed(t)         \* else: a failover removed token {t}, which is not that of the placement
    /\ lease.holder = n  \* else: a failover of {n} removed the lease of another node
    /\ Remove(at, TRUE)
    /\ UNCHANGED duty
    /\ phase' = Lapse(n)

\* Everything in memory is lost. Transactions that are on their way may still be applied.
Crash(n) ==
    /\ phase' = [phase EXCEPT ![n] = "Idle"]
    /\ token' = [token EXCEPT ![n] = 0]
    /\ duty' = IF GrantedTo(n, Newest) THEN Dropped ELSE duty
    /\ UNCHANGED <<store, reading, zombie>>

-----------------------------------------------------------------------------
\* These steps change nothing. They say what a node may do or report, and what else the store may write.

Invoke(n, t) ==
    /\ token[n] = t         \* else: {n} used token {t}, which is not that of its activation
    /\ phase[n] = "Active"  \* else: {n} started a call although it does not serve the actor, or its lease is over
    /\ UNCHANGED vars

\* The hook of the activation may commit too.
WriteSend(n, t) ==
    /\ token[n] = t                           \* else: {n} used token {t}, which is not that of its activation
    /\ phase[n] \in {"Activating", "Active"}  \* else: {n} sent a commit although it does not serve the actor, or its lease is over
    /\ Good(n)                                \* else: {n} sent a commit without a valid lease
    /\ UNCHANGED vars

WriteDone(n, t, at) ==
    /\ GrantedTo(n, t)                \* else: {n} used token {t}, which was not granted to it
    /\ at \in {0, grants[t].wroteAt}  \* else: {n} reported a commit that the store has not applied at that version
    /\ UNCHANGED vars

\* The commit has found the token `found` in the placement, or 0 for none. Its own token means that the lease is over by its clock.
WriteFenced(n, t, found) ==
    /\ GrantedTo(n, t)                               \* else: {n} used token {t}, which was not granted to it
    /\ found = t \/ (~Placed(t) /\ found <= Newest)  \* else: a commit of {n} was fenced by token {found}, which has not replaced its own
    /\ UNCHANGED vars

\* What a read finds is what the store had at the time of that read.
Read(owner, t, at) ==
    /\ t <= Newest                                    \* else: a read found token {t}, which was never granted
    /\ t < Newest => at < grants[t + 1].at            \* else: a read found token {t} after the next one was granted
    /\ t > 0 => grants[t].at <= at                    \* else: a read found token {t} before it was granted
    /\ owner = IF t = 0 THEN None ELSE IF grants[t].endedAt \in 1..at THEN None ELSE grants[t].node  \* else: a read found the owner {owner}, which the store did not have at that time
    /\ UNCHANGED vars

\* The records have changed since they were read, so a claim that rests on this read conflicts. A sweep leaves the version as it is.
StaleRead(t, v) ==
    /\ t < Newest \/ (t = Newest /\ v < lease.version) \/ (IsCurrent(t, v) /\ placement = None /\ lease.holder # None)  \* else: a node acted on token {t} and lease version {v}, which the store has not replaced
    /\ UNCHANGED vars

\* An activation fails without a grant.
ClaimLost(n) ==
    /\ phase[n] \notin Running  \* else: an activation failed on {n} while it runs the actor
    /\ UNCHANGED vars

\* A node reports that the grant of n has ended.
Released(n, t, at) ==
    /\ GrantedTo(n, t)                                \* else: {n} used token {t}, which was not granted to it
    /\ ~Placed(t)                                     \* else: the release of token {t} was reported while the store still has its placement
    /\ at \in {0, grants[t].endedAt} \/ (t < Newest /\ at = grants[t + 1].at)  \* else: the release of token {t} was reported with another version than the store gave it
    /\ UNCHANGED vars

\* A node reports that it has moved the actor to m.
Moved(m, t, at) ==
    /\ GrantedTo(m, t)           \* else: a move to {m} was reported that the store has not applied
    /\ at \in {0, grants[t].at}  \* else: a move was reported with another version than the store gave it
    /\ UNCHANGED vars

\* A node notes calls on trial in the lease, without renewing it.
Rewrite(holder, t, v) ==
    /\ IsCurrent(t, v)        \* else: a lease was written with another token or version than the stored ones
    /\ lease.holder = holder  \* else: a lease was written with another holder than the stored one
    /\ UNCHANGED vars

\* A release that finds no placement clears it all the same, so that a claim which is on its way conflicts.
ReleaseNothing ==
    /\ placement = None  \* else: a placement was cleared without its lease
    /\ UNCHANGED vars

\* Kelpie can read every record that it writes.
Store(isReadable) ==
    /\ isReadable  \* else: a commit wrote a record of the actor that cannot be decoded
    /\ UNCHANGED vars

Next ==
    \/ \E n \in Nodes, t \in Numbers, v \in Numbers : ClaimRead(n, t, v)
    \/ \E n \in Nodes, t \in Positive, at \in Times : ClaimCommit(n, t, at)
    \/ \E n \in Nodes, t \in Positive, at \in Times : Claimed(n, t, at)
    \/ \E n \in Nodes, t \in Positive : Activate(n, t)
    \/ \E n \in Nodes : ActivateFail(n)
    \/ \E t \in Positive, v \in Positive : LeaseExpires(t, v)
    \/ \E n \in Nodes, t \in Positive, v \in Positive : Renew(n, t, v)
    \/ \E n \in Nodes, t \in Positive, v \in Positive : Renewed(n, t, v)
    \/ \E n \in Nodes, t \in Numbers, at \in Times : WriteApply(n, t, at)
    \/ \E n \in Nodes, t \in Numbers : StopServing(n, t)
    \/ \E n \in Nodes, t \in Positive, at \in Times : Release(n, t, at)
    \/ \E n \in Nodes, m \in Nodes, t \in Positive, at \in Times : Move(n, m, t, at)
    \/ \E n \in Nodes, t \in Positive, at \in Times : Failover(n, t, at)
    \/ \E n \in Nodes, at \in Times : Sweep(n, at)
    \/ \E n \in Nodes : Crash(n)
    \/ \E n \in Nodes, t \in Positive : Invoke(n, t)
    \/ \E n \in Nodes, t \in Positive : WriteSend(n, t)
    \/ \E n \in Nodes, t \in Positive, at \in Times : WriteDone(n, t, at)
    \/ \E n \in Nodes, t \in Positive, found \in Numbers : WriteFenced(n, t, found)
    \/ \E owner \in Nodes \cup {None}, t \in Numbers, at \in Times : Read(owner, t, at)
    \/ \E t \in Numbers, v \in Numbers : StaleRead(t, v)
    \/ \E n \in Nodes : ClaimLost(n)
    \/ \E n \in Nodes, t \in Positive, at \in Times : Released(n, t, at)
    \/ \E m \in Nodes, t \in Positive, at \in Times : Moved(m, t, at)
    \/ \E n \in Nodes, t \in Positive, v \in Positive : Rewrite(n, t, v)
    \/ ReleaseNothing
    \/ \E isReadable \in BOOLEAN : Store(isReadable)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
Active == {n \in Nodes : phase[n] = "Active"}

\* At most one node serves the actor.
SingleActivation == Cardinality(Active) <= 1

\* The node that runs the actor under the newest token is the holder, until its lease expires.
ConsistentHolder == (Newest > 0 /\ ~lease.expired) => (Runs(grants[Newest].node) => lease.holder = grants[Newest].node)

\* The registry names no other node than the lease, and a node keeps a lease only for an actor that it runs or stops.
PlacementConsistency ==
    /\ placement \in {lease.holder, None}
    /\ duty = "Kept" => phase[grants[Newest].node] \in Running \cup {"Stopping"}

\* A node that serves the actor holds a lease that has not expired.
LeaseValidityIfActive == \A n \in Active : Good(n)

\* The store never accepts a commit with an old token.
NoZombieWrite == ~zombie

-----------------------------------------------------------------------------
\* The steps that nodes and store eventually take, however often nodes crash and leases expire.
Fairness ==
    /\ \A n \in Nodes :
        /\ SF_vars(phase[n] \notin Running /\ ClaimRead(n, Newest, lease.version))
        /\ SF_vars(phase[n] \notin Running /\ ClaimCommit(n, After(Newest), 0))
        /\ SF_vars(Claimed(n, Newest, 0) /\ placement = n /\ ~lease.expired) /\ SF_vars(Activate(n, Newest))
        /\ WF_vars(phase[n] # "Active" /\ StopServing(n, token[n])) /\ SF_vars(Release(n, Newest, 0))
    /\ SF_vars(LeaseExpires(Newest, lease.version))

LiveSpec == Spec /\ Fairness

\* The actor never stays without a node that serves it.
EventualActivation == []<>(Active # {})

\* A node whose lease is over renews it, or stops.
EventualStop == \A n \in Nodes : phase[n] = "Lapsed" ~> phase[n] # "Lapsed"
=============================================================================
