/**
 * Defines the scenarios, and runs each from an empty cluster to a verdict.
 *
 * <p>Nodes have the default configs, unless a {@code Scenario} overrides them. A stall that lasts through the final 10
 * s of a fault (20 s for groups) is an anomaly. A run is vacuous without 100 successful sends during faults, and the
 * unknown outcomes and leader changes that its scenario expects. Histories are checked in memory, which limits a run to
 * 10 minutes.
 *
 * <p>A run of under a minute is <i>short</i>. Its topics for offsets and transactions have 3 partitions instead of 50,
 * except in {@code kill-coordinator}. {@code queues} writes 40,000 jobs instead of 100,000, and a slow failover
 * shortens the pause that follows it.
 *
 * <p>Three scenarios have workloads of their own, and end each cycle of faults with a power loss on all nodes:
 *
 * <ul>
 *   <li>{@code transactions} kills a partition leader, then kills, cuts off and pauses a coordinator. Both Java clients
 *       transfer money between partitions, and as a group write a receipt for each debit and credit. Half of the
 *       producers give up on a commit after 2 s, which leaves its outcome unknown. Each writing workload must commit,
 *       abort and be fenced.
 *   <li>{@code queues} kills a broker that serves workers, a partition leader and a coordinator. Three share groups
 *       read the jobs: through stubs, through stubs in key order, and through {@code QueueConsumer}. Workers release
 *       and reject some jobs, and die at every hundredth response. Every outcome must occur in each group, and every
 *       fault must interrupt a request of both stub workloads.
 *   <li>{@code kv} kills, cuts off and pauses the store's leader, under the simulator's clients and checker.
 * </ul>
 *
 * <p>{@code lost-source} mirrors plain and transactional writes to a second cluster. It kills a leader on each side,
 * then all nodes of the source, and forces a promotion. It checks no history, but compares the two clusters' logs and
 * group offsets.
 *
 * <p>{@code lost-cluster} runs the bank on a tiered topic, a queue and keys. It kills single nodes, then all of them,
 * deletes their data, and compares the restored cluster with the histories.
 */
@NullMarked
package io.flotilla.chaos.scenario;

import org.jspecify.annotations.NullMarked;
