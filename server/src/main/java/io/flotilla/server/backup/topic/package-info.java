/** Restores one topic from a checkpoint into a running cluster. Knows that cluster only as its client. */
@NullMarked
package io.flotilla.server.backup.topic;

import org.jspecify.annotations.NullMarked;
