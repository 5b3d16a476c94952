/**
 * One check for every operation on a whole cluster; see docs/design/inventory.md. Only the tests and
 * {@code ScriptedCluster} know how the nodes are run.
 */
@NullMarked
package io.flotilla.system.inventory;

import org.jspecify.annotations.NullMarked;
