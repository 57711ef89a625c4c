package main

import (
	"context"
	"database/sql"

	_ "github.com/lib/pq" // The driver "postgres".
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// migrator runs the command of each Task as SQL, once.
//
// Bug: only the Task's status records that the SQL has run. After a crash between the commit and
// that write, it runs again. The fix records the Task in the transaction that runs its SQL.
type migrator struct {
	client.Client
	withBug bool
}

func (r *migrator) Reconcile(ctx context.Context, task *Task) (ctrl.Result, error) {
	if meta.IsStatusConditionTrue(task.Status.Conditions, "Ready") {
		return ctrl.Result{}, nil
	}
	if err := r.migrate(ctx, task); err != nil {
		return ctrl.Result{}, err
	}
	meta.SetStatusCondition(&task.Status.Conditions, metav1.Condition{
		Type:   "Ready",
		Status: metav1.ConditionTrue,
		Reason: "Migrated",
	})
	return ctrl.Result{}, r.Status().Update(ctx, task)
}

func (r *migrator) migrate(ctx context.Context, task *Task) error {
	db, err := sql.Open("postgres", "host=localhost user=postgres sslmode=disable")
	if err != nil {
		return err
	}
	defer db.Close()
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if !r.withBug {
		if isNew, err := recordMigration(tx, task); err != nil || !isNew {
			return err
		}
	}
	if _, err := tx.Exec(task.Spec.Command); err != nil {
		return err
	}
	return tx.Commit()
}

// recordMigration adds the Task to the table of migrations, unless it is there.
func recordMigration(tx *sql.Tx, task *Task) (isNew bool, err error) {
	_, err = tx.Exec("CREATE TABLE IF NOT EXISTS migrations (name text PRIMARY KEY, applied timestamptz DEFAULT now())")
	if err != nil {
		return false, err
	}
	result, err := tx.Exec("INSERT INTO migrations (name) VALUES ($1) ON CONFLICT DO NOTHING", task.Name)
	if err != nil {
		return false, err
	}
	rows, err := result.RowsAffected()
	return rows == 1, err
}

var migration = example{
	new: func(mgr manager.Manager, withBug bool) reconcile.ObjectReconciler[*Task] {
		return &migrator{Client: mgr.GetClient(), withBug: withBug}
	},
}
