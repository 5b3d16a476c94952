/**
 * Handles Fetch with its sessions, and the lookups of a log's offsets. Knows no other handler, and must not use Netty.
 */
@NullMarked
package io.flotilla.kafka.api.fetch;

import org.jspecify.annotations.NullMarked;
