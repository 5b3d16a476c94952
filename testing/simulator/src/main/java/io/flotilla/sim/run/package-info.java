/**
 * Runs one seed from start to result: a cluster under faults, then healed and expected to converge.
 *
 * <p>Whole logs are read from the simulated disk and checked every 100 events, or 1,000 with share groups. Half of the
 * producers' batches are stored in Kafka's encoding, and a third of the readers accept only protobuf. A third of the
 * seeds start with a {@code DegradedNode}. {@code Workload} draws the rest of the load:
 *
 * <ul>
 *   <li>A quarter of the ordinary seeds have {@code StreamService} clients.
 *   <li>Another quarter ({@code --transactions}) have transactional applications. They add an isolated coordinator, a
 *       disk restored from an older copy, and a leader that dies with an unreplicated coordinator record or marker.
 *   <li>The ordinary seeds without transactions have producers with {@code acks=1}.
 *   <li>Seeds from 1,000,000 ({@code --queues}) have one or two share groups, and add a cut-off coordinator or leader.
 *       A third have transactions, and in two thirds leaders must park records. They do not reset, delete or redrive a
 *       group, and leave out Kafka's wire format and membership.
 *   <li>Seeds from 2,000,000 ({@code --kv}) use the key-value store with a history of 32 KiB, and add a cut-off leader
 *       that its readers still reach.
 *   <li>Seeds from 3,000,000 ({@code --jobs}) run the share groups' workers and faults on a queue of 16 or 32 KiB per
 *       partition, with a {@code QueueOperator}.
 * </ul>
 *
 * <p>The last four also delay and repeat calls between brokers. {@code Outcome} decides whether a seed is vacuous.
 *
 * <p>Seeds from 4,000,000 ({@code --mirror}) copy a model of a Kafka cluster, and promote the copy. The test package
 * {@code sim.mirror} has their load and invariants.
 *
 * <p>Seeds from 5,000,000 ({@code --remote}) have an object store, and tier their topics. Two thirds have transactions,
 * and three quarters take checkpoints. {@code sim.remote} has their invariants.
 *
 * <p>Seeds from 6,000,000 ({@code --settings}) have the ordinary loads, and a {@code FileEditor} gives each node its
 * own cluster keys. {@code sim.settings} has their invariants.
 *
 * <p>Seeds from 7,000,000 ({@code --schemas}) use the schema registry while its log is compacted. {@code sim.schema}
 * has their invariants.
 *
 * <p>Seeds from 8,000,000 ({@code --filters}) have three share groups, whose filters a {@code FilterOperator} changes.
 * Most also have two bound queues. They have the workers, faults and invariants of {@code --queues}, and add
 * {@code DeliveredOrSkipped}, {@code NoneDropped} and {@code PauseHolds}.
 *
 * <p>Seeds from 9,000,000 ({@code --trash}) delete topics, tighten their retention, and read and purge the trash.
 * {@code sim.trash} has their invariants.
 *
 * <p>One seed in four of every kind ({@code --upgrades}) starts at a released feature level, and raises it during the
 * faults. {@code sim.upgrade} has their invariants. In every eighth seed, the brokers set {@code compression.type}.
 *
 * <p>Most invariants are classes of the same name in {@code sim.invariant}, {@code sim.group}, {@code sim.transaction}
 * and {@code sim.queue}, and {@code sim.kv} lists its own. The others are:
 *
 * <ul>
 *   <li>{@code ResendAccepted}: the gateway accepts a request that is resent with its producer token.
 *   <li>{@code ReadInOrder}, {@code ConsumeDeliveries}: streams neither skip nor repeat records.
 *   <li>{@code ReadToTheEnd}: a Read that stops at the end returns every record that was acknowledged before it.
 *   <li>{@code MemoryReleased}: the gateway holds no requests or fetch buffers once its clients are gone.
 *   <li>{@code WritesResume}: writes complete within 10 s beside a degraded node.
 *   <li>{@code NoFlapping}: slow disks on all nodes move no leader.
 *   <li>{@code GroupConverges}: after the faults, groups recover in bounded time.
 *   <li>{@code TransactionsEnd}: after the faults, every producer commits again, and every abandoned transaction ends.
 *   <li>{@code QueuesDrain}: after the faults, queues drain past a record that is renewed for ever, and locks expire
 *       without any request.
 * </ul>
 */
@NullMarked
package io.flotilla.sim.run;

import org.jspecify.annotations.NullMarked;
