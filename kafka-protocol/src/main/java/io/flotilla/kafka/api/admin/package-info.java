/**
 * Handles the administration of topics, configs, replicas, log directories, the quorum, ACLs, users and quotas. Knows
 * no other handler, and must not use Netty.
 */
@NullMarked
package io.flotilla.kafka.api.admin;

import org.jspecify.annotations.NullMarked;
