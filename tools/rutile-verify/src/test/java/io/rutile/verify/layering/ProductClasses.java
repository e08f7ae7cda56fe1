package io.rutile.verify.layering;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

/** All classes but those of tests, read once: they take several hundred megabytes. */
final class ProductClasses {
  static final JavaClasses ALL =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          // Some modules lend helpers of their tests to others, in jars of their own.
          .withImportOption(location -> !location.contains("-tests.jar"))
          // The classes of messages are generated; rules only ask who uses them.
          .withImportOption(location -> !location.contains("rutile-proto"))
          .importPackages("io.rutile");

  private ProductClasses() {}
}
