// The matrix of writes by faults that the HTML report shows.

#ifndef REPORTS_MATRIX_H_
#define REPORTS_MATRIX_H_

#include "reports/result.pb.h"

namespace reports {

// For `try`, arranges the checks. For the gate, counts the stops before and after each durable
// write, and its API faults. The gate keeps only the shortest trace of a cause, so all but that
// trace's stops in a scenario with a violation are "unknown". Other results have an empty matrix.
Matrix MatrixOf(const Result& result);

}  // namespace reports

#endif  // REPORTS_MATRIX_H_
