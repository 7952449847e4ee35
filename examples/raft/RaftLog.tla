------------------------------ MODULE RaftLog ------------------------------
(* What a Raft server may do with its term, its vote and its log, and what *)
(* it must have on its disk first. An entry is only its term. There are no *)
(* messages: a server may act on anything that another one has ever done.  *)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS Servers, None

VARIABLES
    term, vote, role, log, committed,  \* of each server, in memory
    disk,       \* for each server its durable state, and then those that it is still writing
    campaigns,  \* each candidate, with its term and its log at that time
    led,        \* the log of each term's leader
    promised    \* every state that a server has made durable

vars == <<term, vote, role, log, committed, disk, campaigns, led, promised>>

LastTerm(entries) == IF entries = <<>> THEN 0 ELSE entries[Len(entries)]
IsMajority(some) == 2 * Cardinality(some) > Cardinality(Servers)
Summary(s, state) == [server |-> s, term |-> state.term, vote |-> state.vote, length |-> Len(state.log), last |-> LastTerm(state.log)]
Save(s) == disk' = [disk EXCEPT ![s] = Append(@, [term |-> term'[s], vote |-> vote'[s], log |-> log'[s]])]
LeaderLog(t) == IF t \in DOMAIN led THEN led[t] ELSE <<>>

Init ==
    /\ term = [s \in Servers |-> 0]
    /\ vote = [s \in Servers |-> None]
    /\ role = [s \in Servers |-> "follower"]
    /\ log = [s \in Servers |-> <<>>]
    /\ committed = [s \in Servers |-> 0]
    /\ disk = [s \in Servers |-> <<[term |-> 0, vote |-> None, log |-> <<>>]>>]
    /\ campaigns = {}
    /\ led = <<>>
    /\ promised = {}

Campaign(s) ==
    /\ role[s] # "leader"
    /\ term' = [term EXCEPT ![s] = @ + 1]
    /\ vote' = [vote EXCEPT ![s] = s]
    /\ role' = [role EXCEPT ![s] = "candidate"]
    /\ campaigns' = campaigns \cup {Summary(s, [term |-> term'[s], vote |-> s, log |-> log[s]])}
    /\ UNCHANGED <<log, committed, led, promised>>
    /\ Save(s)

SeeTerm(s, t) ==
    /\ t > term[s]
    /\ term' = [term EXCEPT ![s] = t]
    /\ vote' = [vote EXCEPT ![s] = None]
    /\ role' = [role EXCEPT ![s] = "follower"]
    /\ UNCHANGED <<log, committed, campaigns, led, promised>>
    /\ Save(s)

IsUpToDate(campaign, entries) ==
    campaign.last > LastTerm(entries) \/ (campaign.last = LastTerm(entries) /\ campaign.length >= Len(entries))

Vote(s, candidate) ==
    /\ vote[s] \in {None, candidate}
    /\ \E campaign \in {c \in campaigns : c.server = candidate /\ c.term = term[s]} : IsUpToDate(campaign, log[s])
    /\ vote' = [vote EXCEPT ![s] = candidate]
    /\ UNCHANGED <<term, role, log, committed, campaigns, led, promised>>
    /\ Save(s)

Lead(s) ==
    /\ role[s] = "candidate"
    /\ IsMajority({p.server : p \in {q \in promised : q.term = term[s] /\ q.vote = s}})
    /\ role' = [role EXCEPT ![s] = "leader"]
    /\ UNCHANGED <<term, vote, log, committed, disk, campaigns, led, promised>>

Extend(s) ==
    /\ role[s] = "leader"
    /\ log' = [log EXCEPT ![s] = Append(@, term[s])]
    /\ led' = [t \in DOMAIN led \cup {term[s]} |-> IF t = term[s] THEN log'[s] ELSE led[t]]
    /\ UNCHANGED <<term, vote, role, committed, campaigns, promised>>
    /\ Save(s)

\* A late message must not remove what newer ones have added.
Follow(s, length) ==
    /\ role[s] # "leader"
    /\ length <= Len(LeaderLog(term[s]))
    /\ IF length > Len(log[s]) THEN TRUE ELSE log[s][length] # led[term[s]][length]
    /\ log' = [log EXCEPT ![s] = SubSeq(led[term[s]], 1, length)]
    /\ UNCHANGED <<term, vote, role, committed, campaigns, led, promised>>
    /\ Save(s)

\* A majority has made the log of this term's leader durable up to an entry of that term, at this index or behind it.
IsChosen(t, index) == IsMajority({p.server : p \in {q \in promised : q.term = t /\ q.last = t /\ q.length >= index}})

Commit(s, index) ==
    /\ index > committed[s]
    /\ \E t \in DOMAIN led : t <= term[s] /\ IsChosen(t, index) /\ SubSeq(log[s], 1, index) = SubSeq(led[t], 1, index)
    /\ committed' = [committed EXCEPT ![s] = index]
    /\ UNCHANGED <<term, vote, role, log, disk, campaigns, led, promised>>

Sync(s) ==
    /\ Len(disk[s]) > 1
    /\ disk' = [disk EXCEPT ![s] = Tail(@)]
    /\ promised' = promised \cup {Summary(s, disk[s][2])}
    /\ UNCHANGED <<term, vote, role, log, committed, campaigns, led>>

\* A crash keeps some of the writes that were under way.
Restart(s) ==
    \E kept \in DOMAIN disk[s] :
        /\ term' = [term EXCEPT ![s] = disk[s][kept].term]
        /\ vote' = [vote EXCEPT ![s] = disk[s][kept].vote]
        /\ log' = [log EXCEPT ![s] = disk[s][kept].log]
        /\ role' = [role EXCEPT ![s] = "follower"]
        /\ committed' = [committed EXCEPT ![s] = 0]
        /\ disk' = [disk EXCEPT ![s] = <<@[kept]>>]
        /\ promised' = promised \cup {Summary(s, disk[s][kept])}
        /\ UNCHANGED <<campaigns, led>>

Next ==
    \E s \in Servers :
        \/ Campaign(s) \/ Lead(s) \/ Extend(s) \/ Sync(s) \/ Restart(s)
        \/ \E t \in {c.term : c \in campaigns} : SeeTerm(s, t)
        \/ \E candidate \in Servers : Vote(s, candidate)
        \/ \E length \in 1..Len(LeaderLog(term[s])) : Follow(s, length)
        \/ \E index \in (committed[s] + 1)..Len(log[s]) : Commit(s, index)

OneLeader == \A a, b \in Servers : (role[a] = "leader" /\ role[b] = "leader" /\ term[a] = term[b]) => a = b

CommittedAgree ==
    \A a, b \in Servers :
        committed[a] <= committed[b] => (committed[a] <= Len(log[a]) /\ SubSeq(log[a], 1, committed[a]) = SubSeq(log[b], 1, committed[a]))

TermsGrow == [][\A s \in Servers : disk'[s][1].term >= disk[s][1].term]_vars
=============================================================================
