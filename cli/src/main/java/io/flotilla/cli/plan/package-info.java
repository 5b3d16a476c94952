/**
 * Plans the work of the cluster scripts: reads what they found on the hosts, and prints its decisions as shell
 * variables. It contacts no host and no node, so it also serves stopped nodes, and hosts without Java.
 */
@NullMarked
package io.flotilla.cli.plan;

import org.jspecify.annotations.NullMarked;
