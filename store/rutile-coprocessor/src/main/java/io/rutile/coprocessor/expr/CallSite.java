package io.rutile.coprocessor.expr;

import io.rutile.coprocessor.eval.FieldType;
import io.rutile.coprocessor.vector.Column;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A function call in a request's expression.
 *
 * @param type the result type
 * @param arguments the argument types
 * @param constants the value of each constant argument; null for the others
 * @param metadata the call's {@code val}, for example {@code InUnionMetadata}
 */
public record CallSite(
    FieldType type, List<FieldType> arguments, List<@Nullable Column> constants, byte[] metadata) {}
