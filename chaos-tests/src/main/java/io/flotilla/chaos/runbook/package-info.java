/**
 * Operates a container cluster with the commands of docs/operate. It must not know the scenarios.
 *
 * <p>After each runbook, every replica must be in sync, a write must succeed, and earlier records must be intact. The
 * sizing trial writes only 50,000 records. The runbooks leave out:
 *
 * <ul>
 *   <li>the cluster scripts, which manage hosts instead of containers, and so an upgrade from another version;
 *   <li>Prometheus, Grafana, the console in a browser, protoc and the Python examples;
 *   <li>a start from a Kafka file, which creates a new cluster;
 *   <li>voters that diverge, which no operator can cause. Their remedies, a restart and a replacement, do run.
 * </ul>
 */
@NullMarked
package io.flotilla.chaos.runbook;

import org.jspecify.annotations.NullMarked;
