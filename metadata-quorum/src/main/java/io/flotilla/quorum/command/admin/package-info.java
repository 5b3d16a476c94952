/**
 * Administrative commands, one per file: topics, configs, elections, reassignments, security, feature levels and
 * recovery. Knows nothing of broker liveness beyond the metadata image.
 */
@NullMarked
package io.flotilla.quorum.command.admin;

import org.jspecify.annotations.NullMarked;
