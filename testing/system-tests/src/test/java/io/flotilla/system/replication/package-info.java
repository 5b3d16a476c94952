/** Leader failover, broker failures and reassignment under load. */
@NullMarked
package io.flotilla.system.replication;

import org.jspecify.annotations.NullMarked;
