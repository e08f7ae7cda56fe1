package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.mutant.MutantLoader;
import io.rutile.pd.schedule.PlacementMutants.Case;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Mutation test: each injected bug must be caught by the test that targets it. */
class PlacementMutantTest {
  private static final List<String> UNDER_TEST = List.of("io.rutile.pd.");

  @Test
  void everyMutantIsCaught() throws ReflectiveOperationException {
    List<String> survivors = new ArrayList<>();
    List<Case> faults = PlacementMutants.all();
    for (Case fault : faults) {
      if (!isCaught(fault)) {
        survivors.add(fault.mutant().name());
      }
    }
    System.out.printf(
        "RESULT PlacementMutants caught=%d/%d%n", faults.size() - survivors.size(), faults.size());
    assertThat(survivors).as("surviving mutants").isEmpty();
  }

  private static boolean isCaught(Case fault) throws ReflectiveOperationException {
    MutantLoader loader = new MutantLoader(fault.mutant(), UNDER_TEST);
    Class<?> tests = loader.loadClass(fault.testClass().getName());
    Constructor<?> constructor = tests.getDeclaredConstructor();
    constructor.setAccessible(true);
    Method test = tests.getDeclaredMethod(fault.test());
    test.setAccessible(true);
    try {
      test.invoke(constructor.newInstance());
      return false;
    } catch (InvocationTargetException e) {
      assertThat(e.getCause()).as("%s", fault.mutant()).isInstanceOf(AssertionError.class);
      return true;
    }
  }
}
