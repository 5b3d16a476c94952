/**
 * What all roles of a replica share: their interface, the log, configuration, broker services and errors. Must not know
 * any concrete role.
 */
@NullMarked
package io.flotilla.broker.replication.partition.context;

import org.jspecify.annotations.NullMarked;
