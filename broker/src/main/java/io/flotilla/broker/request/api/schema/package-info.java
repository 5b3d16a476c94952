/** Calls the coordinator of the schema registry. It parses no schema. */
@NullMarked
package io.flotilla.broker.request.api.schema;

import org.jspecify.annotations.NullMarked;
