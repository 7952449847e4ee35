-------------------------- MODULE KelpieOperations --------------------------
(***************************************************************************)
(* One operation of one actor, with one call to another actor.  Once that  *)
(* call has had its effect, the operation runs to its end, whatever        *)
(* crashes and even if nobody waits.  The effect happens once.             *)
(*                                                                         *)
(* The operation is stored as open before its call is sent.  While it is   *)
(* open, the actor commits nothing else, unless it has given way in a      *)
(* cycle of calls.  It ends by returning or by throwing, or an operator    *)
(* drops it.  Being listed as stalled changes nothing of that.             *)
(*                                                                         *)
(* Steps and their events, for the node that has the actor:                *)
(*   Start           invoke.start                                          *)
(*   Apply           commit.done of the called actor, or record.start      *)
(*   Send            commit.start                                          *)
(*   End             invoke.end                                            *)
(*   Interrupt       operation.interrupt                                   *)
(*   Order           operation.dropping                                    *)
(*   GiveWay         call.end, with the error of a cycle                   *)
(*   Other           commit.start of another request                       *)
(*   Crash           activate.load                                         *)
(* Hidden: Open, Call, Drop, Commit, Close, Discard.                       *)
(***************************************************************************)
EXTENDS Naturals

CONSTANT Bug     \* "None", or the defect of this configuration

VARIABLES
    stored,     \* the operation in the store
    phase,      \* what the actor does with it
    sent,       \* a copy of its call is under way
    effects,    \* how often that call has taken effect
    yielded,    \* it has given way in a cycle
    ordered,    \* an operator has ordered its drop
    wrong       \* what has gone wrong

vars == <<stored, phase, sent, effects, yielded, ordered, wrong>>

TypeOK ==
    /\ stored \in {"Absent", "Open", "Ended", "Done"}
    /\ phase \in {"Idle", "Running", "Committing", "Threw", "Failed"}
    /\ sent \in BOOLEAN
    /\ effects \in 0..2
    /\ yielded \in BOOLEAN
    /\ ordered \in BOOLEAN
    /\ wrong \in {"Nothing", "Overtaken", "Abandoned"}

Init ==
    /\ stored = "Absent"
    /\ phase = "Idle"
    /\ sent = FALSE
    /\ effects = 0
    /\ yielded = FALSE
    /\ ordered = FALSE
    /\ wrong = "Nothing"

call == <<sent, effects>>
marks == <<yielded, ordered, wrong>>
InRun == phase \in {"Running", "Committing"}

\* A caller, the actor itself or an operator begins a run, or the actor begins another after a conflict.
Start ==
    /\ phase' = "Running"
    /\ UNCHANGED <<stored, call, marks>>

Open ==
    /\ phase = "Running"
    /\ stored \in {"Absent", "Ended"}
    /\ stored' = "Open"
    /\ UNCHANGED <<phase, call, marks>>

Call ==
    /\ phase = "Running"
    /\ stored = "Open" \/ Bug = "CallBeforeJournal"
    /\ ~sent
    /\ sent' = TRUE
    /\ UNCHANGED <<stored, phase, effects, marks>>

\* The called actor knows the id of the call, and responds to a further copy from its receipt.
Apply ==
    /\ sent
    /\ effects = 0 \/ (Bug = "NewIds" /\ effects = 1)
    /\ sent' = FALSE
    /\ effects' = effects + 1
    /\ UNCHANGED <<stored, phase, marks>>

\* The copy ends without an effect.
Drop ==
    /\ sent
    /\ sent' = FALSE
    /\ UNCHANGED <<stored, phase, effects, marks>>

\* The code has returned.
Send ==
    /\ phase = "Running"
    /\ phase' = "Committing"
    /\ UNCHANGED <<stored, call, marks>>

Commit ==
    /\ phase = "Committing"
    /\ stored # "Done"
    /\ stored' = "Done"
    /\ UNCHANGED <<phase, call, marks>>

\* "stopped": a deadline, a failed commit or the end of the activation. A run that succeeds without a commit has found a stored outcome.
End(how) ==
    /\ InRun
    /\ phase' = CASE how = "threw" -> "Threw" [] how = "stopped" -> "Failed" [] OTHER -> "Idle"
    /\ stored' = IF how = "returned" THEN "Done" ELSE stored
    /\ UNCHANGED <<call, marks>>

\* Only its code ends an operation that may have had an effect.
Close ==
    /\ stored = "Open"
    /\ phase = "Threw" \/ (phase = "Failed" /\ (Bug = "DeadlineEnds" \/ (effects = 0 /\ ~sent)))
    /\ stored' = IF effects = 0 /\ ~sent THEN "Absent" ELSE "Ended"
    /\ wrong' = IF phase = "Failed" /\ effects > 0 THEN "Abandoned" ELSE wrong
    /\ UNCHANGED <<phase, call, yielded, ordered>>

Order ==
    /\ ordered' = TRUE
    /\ UNCHANGED <<stored, phase, call, yielded, wrong>>

\* The drop is stored, maybe after its node has died. The effects stay.
Discard ==
    /\ stored = "Open" /\ ordered
    /\ stored' = "Ended"
    /\ UNCHANGED <<phase, call, marks>>

Interrupt ==
    /\ ~InRun
    /\ phase' = "Idle"
    /\ UNCHANGED <<stored, call, marks>>

GiveWay ==
    /\ yielded' = TRUE
    /\ UNCHANGED <<stored, phase, call, ordered, wrong>>

\* Another operation changes the actor.
Other ==
    /\ ~InRun
    /\ stored # "Open" \/ yielded \/ Bug = "NotFirst"
    /\ wrong' = IF stored \in {"Absent", "Open"} /\ effects > 0 /\ ~yielded THEN "Overtaken" ELSE wrong
    /\ phase' = "Idle"
    /\ UNCHANGED <<stored, call, yielded, ordered>>

\* The activation is lost or has ended, and another one has the actor.
Crash ==
    /\ phase' = "Idle"
    /\ UNCHANGED <<stored, call, marks>>

Next ==
    \/ Start
    \/ Open
    \/ Call
    \/ Apply
    \/ Drop
    \/ Send
    \/ Commit
    \/ \E how \in {"returned", "threw", "stopped"} : End(how)
    \/ Close
    \/ Order
    \/ Discard
    \/ Interrupt
    \/ GiveWay
    \/ Other
    \/ Crash

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------
EffectOnce == effects <= 1

\* No other operation changes the actor between two runs, and no deadline or crash ends an operation that has had an effect.
FinishedFirst == wrong = "Nothing"

-----------------------------------------------------------------------------
\* The actor is woken for an open operation, and not every run is interrupted.
Fairness == WF_vars(stored = "Open" /\ ~InRun /\ Start) /\ SF_vars(Send) /\ SF_vars(Commit)

LiveSpec == Spec /\ Fairness

EventuallyEnds == stored = "Open" ~> stored # "Open"
=============================================================================
