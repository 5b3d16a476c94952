/**
 * Handles the requests of transactional producers, and those that describe transactions. Holds no transaction state,
 * and must not use Netty.
 */
@NullMarked
package io.flotilla.kafka.api.transaction;

import org.jspecify.annotations.NullMarked;
