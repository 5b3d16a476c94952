/**
 * The soak scenario, which ages a cluster. It observes nodes only from outside their processes.
 *
 * <p>Its three queues hold jobs that are ready, delayed, and blocked by one key. At the end, workers drain the first
 * two and run 200 jobs of the third, whose log and depth must have the rest. The anomalies are:
 *
 * <ul>
 *   <li>{@code loss}, {@code wrong-read}: a topic that keeps everything lacks an acknowledged record, or has a
 *       duplicate or an aborted one. A queue lacks or miscounts a job, or delivers it early, out of order or after its
 *       acceptance.
 *   <li>{@code bystander-error}: any error, or a round of over 5 s (30 s during the replacement).
 *   <li>{@code client-error}: another client failed, outside the replacement.
 *   <li>{@code leader-change}: a leader epoch or the Raft term changed, outside the replacement.
 *   <li>{@code growth}: the {@code Trend} of a {@code Resource} rose twice. Sampling starts after a quarter of the
 *       ageing, at least a minute. A sample stops its node for a full collection, so no new client starts meanwhile.
 *       {@code --leak} leaks at twice the rate that a run can detect.
 *   <li>{@code no-expiry}: the first segment, group, transactional id or abandoned lease outlived the ageing.
 *   <li>{@code orphan}: two minutes after the last write, the bucket has an object that nothing names.
 *   <li>{@code vacuous}: a kind of client hardly ran.
 *   <li>{@code runbook}: a command failed, or did not have its effect.
 * </ul>
 *
 * <p>A run keeps its samples in usage.csv, the classes that grew in heap-gains-ID.txt, and the commands with their
 * output in commands.log.
 */
@NullMarked
package io.flotilla.chaos.soak;

import org.jspecify.annotations.NullMarked;
