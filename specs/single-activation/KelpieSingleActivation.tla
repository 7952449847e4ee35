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
(*   ReleaseNothing, WriteApply                                            *)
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
    /\ IsCurrent(t, v)
    /\ placement = None \/ lease.expired \/ placement = n
    /\ ~Runs(n)
    /\ reading' = reading \cup {n}
    /\ UNCHANGED <<store, duty, phase, token, zombie>>

\* The store applies a claim only if nothing has changed what it read.
ClaimCommit(n, t, at) ==
    /\ n \in reading
    /\ t = After(Newest)
    /\ Grant(n, at)
    /\ reading' = IF Bug = "RacyClaim" THEN reading \ {n} ELSE {}

\* The node learns of its grant, once.
Claimed(n, t, at) ==
    /\ GrantedTo(n, t)
    /\ at \in {0, grants[t].at}
    /\ phase[n] \notin Running
    /\ t > token[n]
    /\ t = Newest => duty = "Unaware"
    /\ phase' = [phase EXCEPT ![n] = "Activating"]
    /\ token' = [token EXCEPT ![n] = t]
    /\ duty' = IF t = Newest THEN "Kept" ELSE duty
    /\ reading' = reading \ {n}
    /\ UNCHANGED <<store, zombie>>

\* The node has read the state, and its lease is still valid by its own clock.
Activate(n, t) ==
    /\ phase[n] = "Activating"
    /\ token[n] = t
    /\ Good(n)
    /\ phase' = [phase EXCEPT ![n] = "Active"]
    /\ UNCHANGED <<store, reading, duty, token, zombie>>

\* The node cannot read the state, or the hook fails. It has to release the claim.
ActivateFail(n) ==
    /\ phase[n] = "Activating"
    /\ phase' = [phase EXCEPT ![n] = "Releasing"]
    /\ duty' = IF token[n] = Newest /\ Bug # "ClaimLeak" THEN Dropped ELSE duty
    /\ UNCHANGED <<store, reading, token, zombie>>

\* Another node finds that the lease has not changed for its whole length. The holder has stopped serving by then.
LeaseExpires(t, v) ==
    /\ IsCurrent(t, v)
    /\ placement # None
    /\ lease' = [lease EXCEPT !.expired = TRUE]
    /\ phase' = IF Bug = "RacyLeaseExpiry" THEN phase ELSE Lapse(lease.holder)
    /\ UNCHANGED <<grants, placement, reading, duty, token, zombie>>

\* The store extends the lease of its holder. A claim that has found it expired then conflicts.
Renew(n, t, v) ==
    /\ t = Newest
    /\ lease.holder = n
    /\ v = After(lease.version)
    /\ duty \in {"Kept", "Dropped"}
    /\ lease' = [holder |-> n, version |-> v, expired |-> FALSE]
    /\ phase' = [phase EXCEPT ![n] = IF @ = "Lapsed" /\ token[n] = t THEN "Active" ELSE @]
    /\ reading' = {}
    /\ UNCHANGED <<grants, placement, duty, token, zombie>>

\* The node learns of a renewal.
Renewed(n, t, v) ==
    /\ GrantedTo(n, t)
    /\ t = Newest => v <= lease.version
    /\ t = Newest => duty \in {"Kept", "Dropped"}
    /\ duty' = IF t = Newest /\ duty = "Dropped" THEN "Silent" ELSE duty
    /\ UNCHANGED <<store, reading, phase, token, zombie>>

\* The store accepts a commit only under the token of the placement.
WriteApply(n, t, at) ==
    /\ \/ Placed(t) /\ lease.holder = n /\ duty # "Unaware"
       \/ Bug = "NoFencing" /\ token[n] = t /\ phase[n] = "Lapsed"
    /\ grants' = IF t = Newest THEN [grants EXCEPT ![t].wroteAt = at] ELSE grants
    /\ zombie' = (zombie \/ t # Newest)
    /\ UNCHANGED <<lease, placement, reading, duty, phase, token>>

\* The node stops serving because of idleness, shutdown, migration, or a lease that is lost or about to expire.
StopServing(n, t) ==
    /\ token[n] = t
    /\ phase[n] \in Running \cup {"Stopping"}
    /\ phase' = [phase EXCEPT ![n] = "Stopping"]
    /\ UNCHANGED <<store, reading, duty, token, zombie>>

\* A node removes its own lease and placement, which may be those of a claim that it has given up.
Release(n, t, at) ==
    /\ Placed(t)
    /\ lease.holder = n \/ (Bug = "BlindRelease" /\ phase[n] = "Releasing")
    /\ ~Runs(n)
    /\ Remove(at, lease.expired)
    /\ duty' = IF duty = "Unaware" THEN "Silent" ELSE Dropped
    /\ phase' = [phase EXCEPT ![n] = IF @ = "Releasing" THEN "Idle" ELSE @]

\* A node that has registered again removes the placement of its former incarnation. The lease stays, and shows that a holder was lost.
Sweep(n, at) ==
    /\ placement = n
    /\ ~Runs(n)
    /\ grants' = [grants EXCEPT ![Newest].endedAt = at]
    /\ placement' = None
    /\ reading' = {}
    /\ duty' = IF duty = "Unaware" THEN "Silent" ELSE Dropped
    /\ UNCHANGED <<lease, phase, token, zombie>>

\* A migration moves placement, lease and token from a node that has stopped the actor.
Move(n, m, t, at) ==
    /\ placement = n
    /\ n # m
    /\ t = After(Newest)
    /\ duty # "Unaware"
    /\ ~Runs(n)
    /\ phase[n] # "Releasing"
    /\ Grant(m, at)
    /\ reading' = {}

\* The cluster has failed the holder, and has waited until its leases were over.
Failover(n, t, at) ==
    /\ Placed(t)
    /\ lease.holder = n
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
    /\ token[n] = t
    /\ phase[n] = "Active"
    /\ UNCHANGED vars

\* The hook of the activation may commit too.
WriteSend(n, t) ==
    /\ token[n] = t
    /\ phase[n] \in {"Activating", "Active"}
    /\ Good(n)
    /\ UNCHANGED vars

WriteDone(n, t, at) ==
    /\ GrantedTo(n, t)
    /\ at \in {0, grants[t].wroteAt}
    /\ UNCHANGED vars

\* The commit has found the token `found` in the placement, or 0 for none. Its own token means that the lease is over by its clock.
WriteFenced(n, t, found) ==
    /\ GrantedTo(n, t)
    /\ found = t \/ (~Placed(t) /\ found <= Newest)
    /\ UNCHANGED vars

\* What a read finds is what the store had at the time of that read.
Read(owner, t, at) ==
    /\ t <= Newest
    /\ t < Newest => at < grants[t + 1].at
    /\ t > 0 => grants[t].at <= at
    /\ owner = IF t = 0 THEN None ELSE IF grants[t].endedAt \in 1..at THEN None ELSE grants[t].node
    /\ UNCHANGED vars

\* The records have changed since they were read, so a claim that rests on this read conflicts. A sweep leaves the version as it is.
StaleRead(t, v) ==
    /\ t < Newest \/ (t = Newest /\ v < lease.version) \/ (IsCurrent(t, v) /\ placement = None /\ lease.holder # None)
    /\ UNCHANGED vars

\* An activation fails without a grant.
ClaimLost(n) ==
    /\ phase[n] \notin Running
    /\ UNCHANGED vars

\* A node reports that the grant of n has ended.
Released(n, t, at) ==
    /\ GrantedTo(n, t)
    /\ ~Placed(t)
    /\ at \in {0, grants[t].endedAt} \/ (t < Newest /\ at = grants[t + 1].at)
    /\ UNCHANGED vars

\* A node reports that it has moved the actor to m.
Moved(m, t, at) ==
    /\ GrantedTo(m, t)
    /\ at \in {0, grants[t].at}
    /\ UNCHANGED vars

\* A node notes calls on trial in the lease, without renewing it.
Rewrite(holder, t, v) ==
    /\ IsCurrent(t, v)
    /\ lease.holder = holder
    /\ UNCHANGED vars

\* A release that finds no placement clears it all the same, so that a claim which is on its way conflicts.
ReleaseNothing ==
    /\ placement = None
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
