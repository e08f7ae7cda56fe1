package io.rutile.coprocessor.expr;

import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.vector.Column;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One call of a function as the request states it.
 *
 * @param type of the result
 * @param arguments the types of the arguments
 * @param constants for each argument its value when it is a constant, else null
 * @param metadata the call's {@code val}, for example {@code InUnionMetadata}
 */
public record CallSite(
    FieldType type, List<FieldType> arguments, List<@Nullable Column> constants, byte[] metadata) {}
