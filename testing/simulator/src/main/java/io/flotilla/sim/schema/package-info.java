/**
 * Clients of the schema registry, and the checker of its log and of their calls.
 *
 * <ul>
 *   <li>{@code SchemaIdStable}: an id never has two schemas, and a schema stays while a version has it.
 *   <li>{@code SchemaIdDerived}: all spellings of a schema have one hash, and get the first free id from that hash.
 *   <li>{@code SchemasCompatible}: a version that is not imported is compatible under the level that it was added at.
 *   <li>{@code SchemaVersionKept}: a version never changes its id. A late duplicate of a call that has succeeded
 *       neither adds nor deletes one, unless the subject has had a permanent deletion.
 *   <li>{@code SchemasLinearizable}: each response agrees with a state that the registry had during the call.
 *   <li>{@code SchemaIdsValidated}: a topic with validation stores only ids that its subject has had.
 *   <li>{@code SchemasAvailable}: after the faults, registrations succeed.
 * </ul>
 */
@NullMarked
package io.flotilla.sim.schema;

import org.jspecify.annotations.NullMarked;
