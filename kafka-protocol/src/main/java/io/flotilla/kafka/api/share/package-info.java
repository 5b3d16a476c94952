/**
 * Handles the requests of share groups (KIP-932), and keeps their sessions. Knows no other handler, and must not use
 * Netty.
 */
@NullMarked
package io.flotilla.kafka.api.share;

import org.jspecify.annotations.NullMarked;
