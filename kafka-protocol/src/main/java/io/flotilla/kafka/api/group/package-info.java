/**
 * Handles the membership, offsets and administration of consumer groups. Holds no group state, and must not use Netty.
 */
@NullMarked
package io.flotilla.kafka.api.group;

import org.jspecify.annotations.NullMarked;
