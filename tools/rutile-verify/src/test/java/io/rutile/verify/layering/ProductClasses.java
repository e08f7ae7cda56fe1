package io.rutile.verify.layering;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;

/** All non-test classes, imported once because they take several hundred megabytes. */
final class ProductClasses {
  static final JavaClasses ALL =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          // Some modules share test helpers through test jars.
          .withImportOption(location -> !location.contains("-tests.jar"))
          // Generated classes matter only as the targets of dependencies.
          .withImportOption(location -> !location.contains("rutile-proto"))
          .importPackages("io.rutile");

  private ProductClasses() {}
}
