/**
 * Runs the share partitions that this broker leads: loads and stores their state, reads their logs, and parks
 * consumers. Checks no ACLs.
 */
@NullMarked
package io.flotilla.broker.coordinator.share;

import org.jspecify.annotations.NullMarked;
