/**
 * Assembles a broker for the server and the simulator, and runs it as a role of a node. Contains no protocol logic, and
 * knows nothing of the controller role.
 */
@NullMarked
package io.flotilla.server.broker;

import org.jspecify.annotations.NullMarked;
