------------------------------ MODULE KelpieWAL ------------------------------
(***************************************************************************)
(* The write-ahead log of one node.  An operation is appended under an     *)
(* idempotency key, made durable, acknowledged, applied and marked, and a  *)
(* crash may come between any two of these steps.  After a restart the log *)
(* is replayed, while new operations are already accepted.                 *)
(*                                                                         *)
(* An entry is the pair of its id and its key.  After clean-up, a key is   *)
(* used for the next operation.  Ids grow up to Limit, which stands for    *)
(* all higher ones.  So a small Limit gives a finite model, and a large    *)
(* one the real ids of a run.                                              *)
(*                                                                         *)
(* A write or a sync may fail, and may have reached the disk all the same. *)
(* So an entry or a mark may vanish until the node has learned that it is  *)
(* durable.                                                                *)
(*                                                                         *)
(* Steps of the disk, from what a power loss would leave on it:            *)
(*   AppendEntry, Sync, Tear, Complete, Fail, Unmark, Cleanup              *)
(* Steps of the node, and their events:                                    *)
(*   Ack            wal.append                                             *)
(*   Apply          wal.apply                                              *)
(*   MarkDurable    wal.end                                                *)
(*   Cleaned        wal.cleanup                                            *)
(*   Crash, Restart, Found    wal.recover                                  *)
(*   Replay, Recovered        wal.replay, wal.replayed                     *)
(*   Send           peer.call                                              *)
(*   Abandon        journal.unusable, the end of the process               *)
(***************************************************************************)
EXTENDS Naturals, FiniteSets

CONSTANTS
    Keys,    \* idempotency keys
    Values,  \* payloads and results
    Limit,   \* the highest id
    Bug      \* "None", or the defect of this configuration

VARIABLES
    phase,     \* phase of the node
    usable,    \* the node relies on its log
    entries,   \* the log
    payloads,  \* the payload of each entry on the disk, as pairs of an entry and a value
    synced,    \* the entries that are durable
    acked,     \* those that the node takes for durable
    applied,   \* those whose operation was begun
    complete,  \* those with this mark on the disk
    failed,    \* likewise
    results,   \* the result in each mark on the disk, as such pairs
    ended,     \* those whose mark the node takes for durable
    waiting,   \* those that were pending at the restart, and still are
    top,       \* the highest id that the node takes for durable
    reused     \* an entry has got an id that was not above it

vars == <<phase, usable, entries, payloads, synced, acked, applied, complete, failed, results, ended, waiting, top, reused>>
log == <<entries, payloads>>
marks == <<complete, failed, results>>
ids == <<top, reused>>
node == <<phase, usable>>

Ids == 1..Limit
Counts == 0..Limit
Marked == complete \cup failed

TypeOK ==
    /\ phase \in {"Running", "Down", "Recovering", "Replaying"}
    /\ usable \in BOOLEAN
    /\ entries \subseteq Ids \X Keys
    /\ \A some \in {synced, acked, applied, complete, failed, ended, waiting} : some \subseteq entries
    /\ payloads \subseteq entries \X Values
    /\ results \subseteq Marked \X Values
    /\ top \in Counts
    /\ reused \in BOOLEAN

Init ==
    /\ phase = "Running"
    /\ usable = FALSE
    /\ entries = {}
    /\ payloads = {}
    /\ synced = {}
    /\ acked = {}
    /\ applied = {}
    /\ complete = {}
    /\ failed = {}
    /\ results = {}
    /\ ended = {}
    /\ waiting = {}
    /\ top = 0
    /\ reused = FALSE

KeysOf(some) == {e[2] : e \in some}
Without(pairs, e) == {pair \in pairs : pair[1] # e}

\* The highest of `top` and the ids of these entries. It stays below Limit, so that there always is a higher id.
TopWith(some) ==
    LET all == {top} \cup {e[1] : e \in {one \in some : one[1] > top}}
        highest == CHOOSE i \in all : \A j \in all : j <= i
    IN  IF highest < Limit THEN highest ELSE Limit - 1

Remove(e) ==
    /\ entries' = entries \ {e}
    /\ payloads' = Without(payloads, e)
    /\ synced' = synced \ {e}
    /\ acked' = acked \ {e}
    /\ applied' = applied \ {e}
    /\ complete' = complete \ {e}
    /\ failed' = failed \ {e}
    /\ results' = Without(results, e)
    /\ ended' = ended \ {e}
    /\ UNCHANGED <<node, waiting, ids>>

-----------------------------------------------------------------------------
\* The look-up of the key and the append are one step. One defect does not find entries that are still being written. The other counts from 1
\* after a restart, and the new entry then hides the marks of the old one with its id.
AppendEntry(k, i, payload) ==
    /\ phase # "Down"                                 \* else: the log was used while it was closed
    /\ k \notin KeysOf(IF Bug = "DuplicateIdempotency" THEN synced ELSE entries)  \* else: entry {i} was written although the log has an entry with the key {k}
    /\ i > top \/ (Bug = "ReusedId" /\ phase = "Recovering")  \* else: a new entry got the id {i}, which is not above those of the durable entries
    /\ entries' = entries \cup {<<i, k>>}
    /\ payloads' = payloads \cup {<<<<i, k>>, payload>>}
    /\ complete' = IF i > top THEN complete ELSE {e \in complete : e[1] # i}
    /\ results' = IF i > top THEN results ELSE {pair \in results : pair[1] \in failed \/ pair[1][1] # i}
    /\ reused' = (reused \/ i <= top)
    /\ UNCHANGED <<node, synced, acked, applied, failed, ended, waiting, top>>

Sync(k, i) ==
    /\ phase # "Down"                 \* else: the log was used while it was closed
    /\ <<i, k>> \in entries \ synced  \* else: entry {i} was synced twice, or before it was written
    /\ synced' = synced \cup {<<i, k>>}
    /\ UNCHANGED <<node, log, acked, applied, marks, ended, waiting, ids>>

\* The write has failed, or the entry did not reach the disk before a crash.
Tear(k, i) ==
    /\ <<i, k>> \in entries   \* else: entry {i} vanished although it was not in the log
    /\ <<i, k>> \notin acked  \* else: entry {i} was acknowledged and then lost
    /\ Remove(<<i, k>>)

\* The caller learns that its operation will take effect.
Ack(k, i, payload) ==
    /\ phase # "Down"                                 \* else: the log was used while it was closed
    /\ <<i, k>> \in IF Bug = "AckBeforeSync" THEN entries ELSE synced  \* else: entry {i} was acknowledged before it was synced
    /\ <<i, k>> \notin acked                          \* else: entry {i} was acknowledged twice
    /\ <<<<i, k>>, payload>> \in payloads             \* else: entry {i} has another payload on the disk than was acknowledged
    /\ acked' = acked \cup {<<i, k>>}
    /\ top' = TopWith({<<i, k>>})
    /\ UNCHANGED <<node, log, synced, applied, marks, ended, waiting, reused>>

\* The operation begins, or begins again after a failure or a crash.
Apply(k, i, payload) ==
    /\ phase # "Down"                                 \* else: the log was used while it was closed
    /\ <<i, k>> \in IF Bug = "ApplyBeforeSync" THEN entries ELSE acked  \* else: the operation of entry {i} began before the entry was durable
    /\ <<i, k>> \notin ended                          \* else: the operation of entry {i} began again after it had ended
    /\ <<<<i, k>>, payload>> \in payloads             \* else: the operation of entry {i} got another payload than the disk has
    /\ applied' = applied \cup {<<i, k>>}
    /\ UNCHANGED <<node, log, synced, acked, marks, ended, waiting, ids>>

Complete(k, i, result) ==
    /\ phase # "Down"                                 \* else: the log was used while it was closed
    /\ <<i, k>> \in IF Bug = "PrematureComplete" THEN synced ELSE applied  \* else: entry {i} was marked complete before its operation began
    /\ <<i, k>> \notin Marked                         \* else: entry {i} was marked twice
    /\ complete' = complete \cup {<<i, k>>}
    /\ results' = results \cup {<<<<i, k>>, result>>}
    /\ UNCHANGED <<node, log, synced, acked, applied, failed, ended, waiting, ids>>

\* The operation cannot be applied. It is marked failed, so it is not tried again.
Fail(k, i, result) ==
    /\ phase # "Down"          \* else: the log was used while it was closed
    /\ <<i, k>> \in applied    \* else: entry {i} was marked failed before its operation began
    /\ <<i, k>> \notin Marked  \* else: entry {i} was marked twice
    /\ failed' = failed \cup {<<i, k>>}
    /\ results' = results \cup {<<<<i, k>>, result>>}
    /\ UNCHANGED <<node, log, synced, acked, applied, complete, ended, waiting, ids>>

\* The write of a mark has failed, and is undone.
Unmark(k, i) ==
    /\ <<i, k>> \in Marked    \* else: entry {i} lost a mark that it did not have
    /\ <<i, k>> \notin ended  \* else: entry {i} had ended, and the disk has lost or changed its mark
    /\ complete' = complete \ {<<i, k>>}
    /\ failed' = failed \ {<<i, k>>}
    /\ results' = Without(results, <<i, k>>)
    /\ UNCHANGED <<node, log, synced, acked, applied, ended, waiting, ids>>

\* The node learns that a mark is durable.
MarkDurable(k, i, status, result) ==
    /\ phase # "Down"                                 \* else: the log was used while it was closed
    /\ <<i, k>> \in IF status = "complete" THEN complete ELSE failed  \* else: entry {i} was reported as {status} before that mark was synced
    /\ <<i, k>> \notin ended                          \* else: entry {i} ended twice
    /\ <<<<i, k>>, result>> \in results               \* else: entry {i} has another result on the disk than it ended with
    /\ ended' = ended \cup {<<i, k>>}
    /\ waiting' = waiting \ {<<i, k>>}
    /\ UNCHANGED <<node, log, synced, acked, applied, marks, ids>>

\* The time for retries is over. The entry is removed, and the key is free for the next operation.
Cleanup(k, i) ==
    /\ phase # "Down"      \* else: the log was used while it was closed
    /\ <<i, k>> \in ended  \* else: entry {i} was removed before it had ended
    /\ Remove(<<i, k>>)

\* The node reports a clean-up.
Cleaned(k) ==
    /\ k \notin KeysOf(entries)  \* else: a clean-up reported the key {k} as removed, and the disk still has it
    /\ UNCHANGED vars

\* The node calls a peer for an operation.
Send(k) ==
    /\ usable => k \in KeysOf(acked)  \* else: the node called a peer for {k} before its entry was durable
    /\ UNCHANGED vars

\* The node goes on without its log.
Abandon ==
    /\ usable' = FALSE
    /\ UNCHANGED <<phase, log, synced, acked, applied, marks, ended, waiting, ids>>

\* The process ends, or closes its log.
Crash ==
    /\ phase # "Down"  \* else: the log was closed twice
    /\ phase' = "Down"
    /\ usable' = FALSE
    /\ UNCHANGED <<log, synced, acked, applied, marks, ended, waiting, ids>>

\* The node reads the log back, and makes durable what it finds.
Restart ==
    /\ phase = "Down"  \* else: the log was opened twice
    /\ phase' = "Recovering"
    /\ usable' = TRUE
    /\ synced' = entries
    /\ acked' = entries
    /\ ended' = Marked
    /\ waiting' = entries \ Marked
    /\ top' = TopWith(entries)
    /\ UNCHANGED <<log, applied, marks, reused>>

\* The node reports how many entries it has found, how many of them are pending, and its next id.
Found(count, pending, next) ==
    /\ phase = "Recovering"            \* else: the node reported a recovery that it had not begun
    /\ count = Cardinality(entries)    \* else: the recovery found {count} entries, and the disk has another number
    /\ pending = Cardinality(waiting)  \* else: the recovery found {pending} pending entries, and the disk has another number
    /\ next > top                      \* else: the recovery went on with the id {next}, which is not above those of the durable entries
    /\ UNCHANGED vars

\* Pending entries are replayed in order, each after all entries before it have ended.
Replay(k, i) ==
    /\ phase # "Down"                \* else: the log was used while it was closed
    /\ <<i, k>> \in acked            \* else: entry {i} was replayed although it is not durable
    /\ <<i, k>> \notin ended         \* else: entry {i} was replayed after it had ended
    /\ \A e \in waiting : e[1] >= i  \* else: entry {i} was replayed before an earlier one had ended
    /\ phase' = IF phase = "Recovering" THEN "Replaying" ELSE phase
    /\ UNCHANGED <<usable, log, synced, acked, applied, marks, ended, waiting, ids>>

\* The replay is over.
Recovered ==
    /\ phase # "Down"                                 \* else: the log was used while it was closed
    /\ waiting = {} \/ Bug = "NoReplay" \/ (Bug = "PartialRecovery" /\ phase = "Replaying" /\ Cardinality(waiting) > 1)  \* else: the replay ended while an entry was still pending
    /\ phase' = "Running"
    /\ UNCHANGED <<usable, log, synced, acked, applied, marks, ended, waiting, ids>>

Next ==
    \/ \E k \in Keys, i \in Ids, x \in Values : AppendEntry(k, i, x)
    \/ \E k \in Keys, i \in Ids : Sync(k, i)
    \/ \E k \in Keys, i \in Ids, x \in Values : Ack(k, i, x)
    \/ \E k \in Keys, i \in Ids, x \in Values : Apply(k, i, x)
    \/ \E k \in Keys, i \in Ids, x \in Values : Complete(k, i, x)
    \/ \E k \in Keys, i \in Ids, x \in Values : Fail(k, i, x)
    \/ \E k \in Keys, i \in Ids, status \in {"complete", "failed"}, x \in Values : MarkDurable(k, i, status, x)
    \/ \E k \in Keys, i \in Ids : Cleanup(k, i)
    \/ Crash
    \/ \E k \in Keys, i \in Ids : Tear(k, i)
    \/ \E k \in Keys, i \in Ids : Unmark(k, i)
    \/ Restart
    \/ \E count \in Counts, pending \in Counts, next \in Ids : Found(count, pending, next)
    \/ \E k \in Keys, i \in Ids : Replay(k, i)
    \/ Recovered
    \/ \E k \in Keys : Cleaned(k)
    \/ \E k \in Keys : Send(k)
    \/ Abandon

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
\* Every acknowledged operation has a durable entry.
Durability == acked \subseteq synced

\* The log has one entry for each key, however many times it is sent.
Idempotency == Cardinality(KeysOf(entries)) = Cardinality(entries)

\* An operation begins only after its entry is durable, so a crash cannot undo it.
AtomicVisibility == applied \subseteq synced

\* When the replay is over, every entry that was pending has ended.
RecoveryCompleteness == phase = "Running" => waiting = {}

\* An entry is marked only after its operation was carried out, and has one status.
StatusConsistency == complete \subseteq applied /\ failed \subseteq applied /\ failed \cap complete = {}

\* An operation that a durable mark has ended never becomes pending again.
NoZombieComplete == ended \subseteq Marked

\* Each new id is above all that the node has taken for durable.
Monotonicity == ~reused

-----------------------------------------------------------------------------
\* The node restarts and works.
Fairness ==
    /\ WF_vars(Restart) /\ SF_vars(Recovered)
    /\ \A k \in Keys, i \in Ids, x \in Values : SF_vars(Apply(k, i, x)) /\ SF_vars(Complete(k, i, x))
    /\ \A k \in Keys, i \in Ids, x \in Values : SF_vars(MarkDurable(k, i, "complete", x)) /\ SF_vars(MarkDurable(k, i, "failed", x))

LiveSpec == Spec /\ Fairness

\* The node recovers from every crash.
EventualRecovery == phase = "Down" ~> phase = "Running"

\* Every acknowledged operation ends.
EventualCompletion == \A k \in Keys, i \in Ids : <<i, k>> \in acked ~> <<i, k>> \in ended
=============================================================================
