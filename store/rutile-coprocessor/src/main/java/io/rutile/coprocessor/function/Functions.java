package io.rutile.coprocessor.function;

import io.rutile.coprocessor.expr.FunctionTable;

/** Assembles the table of all scalar functions. */
public final class Functions {
  private static final FunctionTable ALL = assemble();

  private Functions() {}

  public static FunctionTable all() {
    return ALL;
  }

  private static FunctionTable assemble() {
    FunctionTable table = new FunctionTable();

    // Integers, reals and decimals: arithmetic, mathematics, their casts and comparisons.
    ArithmeticFunctions.define(table);
    MathFunctions.define(table);
    RoundFunctions.define(table);
    OperatorFunctions.define(table);
    CompareFunctions.define(table);
    ListFunctions.define(table);
    IntCasts.define(table);
    RealCasts.define(table);
    DecimalCasts.define(table);

    // Times and durations.
    DateFunctions.define(table);
    DateConstructorFunctions.define(table);
    TimeSumFunctions.define(table);
    IntervalFunctions.define(table);
    TimeFormatFunctions.define(table);
    TimeCasts.define(table);
    DurationCasts.define(table);

    // Text and binary strings, patterns, encryption.
    StringFunctions.define(table);
    TrimFunctions.define(table);
    SearchFunctions.define(table);
    StringCodecFunctions.define(table);
    LikeFunction.define(table);
    RegexpFunctions.define(table);
    EncryptionFunctions.define(table);
    AddressFunctions.define(table);
    StringCasts.define(table);

    // JSON and vectors.
    JsonFunctions.define(table);
    JsonCasts.define(table);
    VectorFunctions.define(table);

    // Control flow, for values of any type.
    ControlFunctions.define(table);

    return table;
  }
}
