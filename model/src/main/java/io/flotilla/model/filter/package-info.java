/** The language with which share groups and reads select records. It knows no log, schema registry or metadata. */
@NullMarked
package io.flotilla.model.filter;

import org.jspecify.annotations.NullMarked;
